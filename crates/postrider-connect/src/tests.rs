//! Connection strings and variables, from the text to the driver's configuration.

use std::time::Duration;

use proptest::prelude::*;
use tokio_postgres::config::SslMode;

use super::environment::Environment;
use super::keywords::KEYWORDS;
use super::parameters::Parameters;
use super::target::Target;
use crate::{ErrorKind, Server};

fn environment(variables: &str) -> Environment {
    let pairs = variables.split(' ').filter_map(|pair| pair.split_once('='));
    let variables = pairs.map(|(name, value)| (name.to_owned(), value.into())).collect();
    Environment { variables, home: None }
}

fn resolved(text: &str, variables: &str) -> String {
    let parameters = Parameters::resolve(text, &environment(variables)).expect(text);
    let show = |name| Some(format!("{name}={}", parameters.text(name)?));
    KEYWORDS.iter().filter_map(|(name, ..)| show(name)).collect::<Vec<_>>().join("|")
}

#[test]
fn strings_are_read_as_libpq_reads_them() {
    for (text, expected) in [
        ("postgresql://u:p%40%2f@h:1/d", "host=h|port=1|dbname=d|user=u|password=p@/"),
        ("postgres://@%68:/?", "host=h"),
        ("postgres://u@", "user=u"),
        ("postgres://:1/", "port=1"),
        ("postgres://[::1]:1,b,[::2]/d", "host=::1,b,::2|port=1,,|dbname=d"),
        ("postgres://%2frun%2Fpg/d", "host=/run/pg|dbname=d"),
        ("postgres://h:1/d?host=/sql/a:b:c&p%6frt=2", "host=/sql/a:b:c|port=2|dbname=d"),
        ("postgres://h:1/d?user=a@b&password=c+d", "host=h|port=1|dbname=d|user=a@b|password=c+d"),
        ("postgres://h/a@b", "host=h|dbname=a@b"),
        ("postgres://u:p@h:1/a@b", "host=h|port=1|dbname=a@b|user=u|password=p"),
        ("postgres://u:p@h?application_name=a@b", "host=h|user=u|password=p|application_name=a@b"),
        ("postgres://h?ssl=true", "host=h|sslmode=require"),
        ("jdbc:postgresql://h?sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory", "host=h"),
        (
            "jdbc:postgresql://h?sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory\
             &sslmode=require",
            "host=h|sslmode=verify-full|sslrootcert=system",
        ),
        ("postgres://h?sslrootcert=system", "host=h|sslmode=verify-full|sslrootcert=system"),
        ("host = h\n\tdbname='a  b' sslmode='require'", "host=h|dbname=a  b|sslmode=require"),
        (r"user='a\'b\\' password=c\ d;e=://f\ ", r"user=a'b\|password=c d;e=://f "),
        ("host=h port=1 port=2 user=a user='' dbname=", "host=h|port=2"),
        ("postgres://u:a?user=b@h:1/d", "host=h|port=1|dbname=d|user=u|password=a?user=b"),
        ("postgres://u:1?user=b@h", "host=h|user=u|password=1?user=b"),
        ("postgres://h?password=a?user=b;port=1", "host=h|password=a?user=b;port=1"),
        ("postgres://h?options=-ca.b=c;user=d", "host=h|options=-ca.b=c;user=d"),
        ("postgres://h?application_name=a?b=c;pool=d", "host=h|application_name=a?b=c;pool=d"),
        ("postgres://h?application_name=a%3Buser=b", "host=h|application_name=a;user=b"),
    ] {
        assert_eq!(resolved(text, ""), expected, "{text}");
    }
}

#[test]
fn pasted_urls_and_those_of_other_drivers_are_accepted() {
    for (text, expected) in [
        ("\u{feff} postgres://h/d\r\n", "host=h|dbname=d"),
        ("\"postgres://h/d\"\n", "host=h|dbname=d"),
        ("'host=h'", "host=h"),
        ("postgres://u:a/b?c#d%e=@h", "host=h|user=u|password=a/b?c#d%e="),
        ("postgres://h?pgbouncer=true&connection_limit=1&schema=app", "host=h"),
        ("postgres://h?pool_max_conns=4&supa=base-pooler.x", "host=h"),
        ("postgres://h?options=endpoint=e", "host=h|options=endpoint=e"),
        ("postgres://h?sslaccept=strict&sslmode=require", "host=h|sslmode=verify-full"),
        ("postgres://h?sslmode=verify-full&ssl=true", "host=h|sslmode=verify-full"),
        ("postgres://h?sslmode=no-verify", "host=h|sslmode=require"),
        ("postgresql+asyncpg://h?ssl=verify-ca", "host=h|sslmode=verify-ca"),
        ("postgresql+psycopg://?host=a:1&host=b:2", "host=a,b|port=1,2"),
        ("jdbc:postgresql://h?ssl=true&password=a+b", "host=h|password=a b|sslmode=verify-full"),
        ("jdbc:postgresql://h?ssl=true&sslMode=REQUIRE", "host=h|sslmode=require"),
        ("jdbc:postgresql://h?ApplicationName=a&prepareThreshold=0", "host=h|application_name=a"),
        ("jdbc:postgresql://h?logServerErrorDetail=false&readOnly=false", "host=h"),
        ("jdbc:postgresql://h?gssEncMode=allow", "host=h|gssencmode=prefer"),
        ("host=a port=1 host=b port=2", "host=a,b|port=1,2"),
        ("hostaddr=::1 hostaddr=::2", "hostaddr=::1,::2"),
        ("postgres://u:a/b?user=c@h", "host=h|user=u|password=a/b?user=c"),
        ("postgres://h:1?password=a@b", "host=h|port=1|password=a@b"),
        ("host=h keepalives_retries=2", "host=h|keepalives_count=2"),
    ] {
        assert_eq!(resolved(text, ""), expected, "{text}");
    }
}

#[test]
fn the_urls_that_sqlx_reads_or_writes_have_its_meaning() {
    for (query, expected) in [
        ("options[statement_timeout]=30s", "options=-c statement_timeout=30s"),
        ("options%5Ba.b%5D=c@d", "options=-c a.b=c@d"),
        ("options[a]=1&options=-cb%3D2&options[c]=", "options=-c a=1 -cb=2 -c c="),
        ("options[a]=b,+c%20d%5C%2B%09", "options=-c a=b,\\ c\\ d\\\\+\\\t"),
        ("options=-c+a%3Db+-c+c%3Dd", "options=-c a=b -c c=d"),
        (
            "ssl-mode=VERIFY-CA&ssl-ca=a&statement-cache-capacity=0",
            "sslmode=verify-ca|sslrootcert=a",
        ),
        ("ssl-root-cert=a&ssl-cert=b&ssl-key=c", "sslrootcert=a|sslcert=b|sslkey=c"),
        ("sslrootcert=file%3A+%2Fa+b%2Bc&sslkey=file%3A+d", "sslrootcert=/a b+c|sslkey=d"),
        ("sslcert=-----BEGIN+A-----%0Aa%2Bpwd%3D", "sslcert=-----BEGIN A-----\na+pwd="),
        // These work in libpq, and keep its meaning.
        ("options=-cTimeZone%3DUTC+1&sslcert=a+b", "options=-cTimeZone=UTC+1|sslcert=a+b"),
        ("options=-ca%3D1&options=-cb%3D2", "options=-cb=2"),
        ("sslcert=-----BEGIN%20A-----%0Aa+b", "sslcert=-----BEGIN A-----\na+b"),
    ] {
        let found = resolved(&format!("postgres://u:p@h?{query}"), "");
        assert_eq!(found, format!("host=h|user=u|password=p|{expected}"), "{query}");
    }

    for (text, expected) in [
        (
            "postgres://u%40a@%2Frun%2Fpg:1?sslmode=prefer",
            "host=/run/pg|port=1|user=u@a|sslmode=prefer",
        ),
        ("postgres:///?host=/run/pg&port=1&dbname=d", "host=/run/pg|port=1|dbname=d"),
        ("postgres://h?hostaddr=%3A%3A1", "host=h|hostaddr=::1"),
        ("postgres://?host=[::1]", "host=::1"),
    ] {
        assert_eq!(resolved(text, ""), expected, "{text}");
    }
}

#[cfg(feature = "tls")]
#[test]
fn pem_text_stands_for_a_file_and_is_never_shown() {
    let made = rcgen::generate_simple_self_signed(["h".to_owned()]).unwrap();
    let certificate = made.cert.pem();
    let key = made.signing_key.serialize_pem();
    let other_key = rcgen::KeyPair::generate().unwrap().serialize_pem();
    let connect = |root: &str, certificate: &str, key: &str| {
        let [root, certificate, key] = [root, certificate, key].map(|pem| {
            let encoded =
                percent_encoding::utf8_percent_encode(pem, percent_encoding::NON_ALPHANUMERIC);
            encoded.to_string().replace("%2D", "-").replace("%20", "+")
        });
        let files = format!("sslrootcert={root}&sslcert={certificate}&sslkey={key}");
        Server::without_environment(&format!("postgres://u@h?sslmode=verify-full&{files}"))
    };

    connect(&certificate, &certificate, &key).unwrap();
    for (root, own, own_key, expected) in [
        (&key[..], &certificate[..], &key[..], "sslrootcert: the PEM text"),
        (&certificate, &key, &key, "sslcert: the PEM text"),
        (&certificate, &certificate, &key[..100], "the PEM text"),
        (&certificate, &certificate, &other_key, "does not match"),
    ] {
        let shown = format!("{:?}", connect(root, own, own_key).expect_err(expected));
        assert!(shown.contains(expected) && !shown.contains(&key[30..60]), "{shown}");
    }
}

#[test]
fn variables_supply_only_what_the_string_leaves_out() {
    for (text, variables, expected) in [
        ("", "PGHOST=h PGPASSWORD=a@%41 PGSSLMODE=", "host=h|password=a@%41"),
        ("postgres://u@h", "PGHOST=x PGPORT=1 PGUSER=x", "host=h|port=1|user=u"),
        ("host=h user='' sslmode=disable", "PGUSER=x PGSSLMODE=bad", "host=h|sslmode=disable"),
        ("", "PGHOST=\"h\" PGPORT=1\r PGUSER='' PGPASSWORD='p'\n", "host=h|port=1|password='p'\n"),
        ("host=h sslmode=require", "PGSSLROOTCERT=system", "host=h|sslmode=require"),
        ("host=h", "PGSSLROOTCERT=system", "host=h|sslmode=verify-full|sslrootcert=system"),
        ("host=h", "PGREQUIRESSL=1", "host=h|sslmode=require"),
    ] {
        assert_eq!(resolved(text, variables), expected, "{text}");
    }
}

#[test]
fn refusals_name_the_cause_and_no_part_of_the_password() {
    for (text, variables, expected) in [
        ("", "PGUSER=u", "no database was named"),
        ("postgres://:@:/", "", "no database was named"),
        ("postgres://u:x@Geheim@h/d", "", "%40"),
        ("postgres://u:x@Geheim/9@h/d", "", "%40"),
        ("postgres://u:x@Geheim?Geheim=1@h/d", "", "%40"),
        ("postgres://u:Geheim/d", "", "`port` in the database URL"),
        ("postgres://u%3AGeheim%40h/d", "", "`host` in the database URL"),
        ("postgres://u:Geheim@[::1/d", "", "IPv6"),
        ("postgres://u:Geheim%00@h", "", "NUL"),
        ("postgres://u:Geheim@h?sslmod=require", "", "unknown parameter `sslmod`"),
        ("postgres://u:Geheim@h?options[a=b", "", "unknown parameter `options[a`"),
        ("postgres://h?password=a&Geheim[a]=b", "", "%26"),
        ("postgres://h?password=a&Geheim=b", "", "%26"),
        ("postgres://h?password=a&Geheim", "", "%26"),
        ("postgres://h/d&password=Geheim", "", "separators"),
        ("postgres://h?pgbouncer=true?sslmode=verify-full", "", "with &"),
        ("postgres://h?schema=public;sslmode=require", "", "with &"),
        ("postgres://h?application_name=x?sslmode=require", "", "with &"),
        ("postgres://h?application_name=x;password=Geheim", "", "with &"),
        ("host=h", "PGSSLROOTCERT=system PGSSLMODE=require", "too weak"),
        ("password=a Geheim", "", "quote"),
        ("password=a Geheim=b", "", "quote"),
        ("password='Geheim", "", "not closed"),
        ("user= password=Geheim", "", "empty value"),
        ("service= password=Geheim", "", "empty value"),
        ("", "PGDATABASE=postgres://u:Geheim@h", "`dbname` in PGDATABASE"),
        ("Host=h;User ID=u;Password=Geheim", "", "Npgsql"),
        ("psql 'postgres://u:Geheim@h'", "", "shell command"),
        ("u:Geheim@h/d?a=b", "", "does not begin with postgres://"),
        ("prisma+postgres://h?api_key=Geheim", "", "direct URL"),
        ("host=h", "PGSSLMODE=on", "`sslmode` in PGSSLMODE"),
        ("host=h sslmode=", "", "verify-full"),
        ("host=h sslrootcert=system sslmode=require", "", "too weak"),
        ("jdbc:postgresql://h?wrapperPlugins=iam", "", "POSTRIDER_PASSWORD_COMMAND"),
        ("host=h sslnegotiation=direct", "", "too weak"),
        ("host=h gssencmode=require", "", "verify-full"),
        ("host=h require_auth=!password", "", "channel_binding=require"),
        ("host=h require_auth=md5 channel_binding=require", "", "cannot be enforced"),
        ("host=h require_auth=md5,!gss", "", "invalid value"),
        ("host=/run requirepeer=postgres", "", "not supported"),
        ("host=h sslidentity=a.p12", "", "sslkey"),
        ("host=a,b port=1,2,3", "", "number of hosts"),
        ("host=h connect_timeout=5s", "", "integer"),
    ] {
        let error = Server::in_environment(text, &environment(variables)).expect_err(text);
        let shown = format!("{error:?}");
        assert_eq!(error.0.kind, ErrorKind::Configuration, "{text}");
        assert!(shown.contains(expected) && !shown.contains("Geheim"), "{text}: {shown}");
    }
}

#[test]
fn the_driver_gets_the_parameters_in_its_own_units() {
    let text = "postgres://u:%ff@%2frun?sslmode=require&tcp_user_timeout=1500&keepalives_idle=7\
                &keepalives_count=500&connect_timeout=0\
                &require_auth=scram-sha-256&channel_binding=require";
    let target = Target::new(text, &Environment::default()).unwrap();

    let config = target.config(&target.hosts[0]);
    assert_eq!(config.get_password(), Some(&[0xff][..]));
    assert_eq!(config.get_dbname(), Some("u"));
    assert_eq!(config.get_ssl_mode(), SslMode::Disable, "sockets have no TLS");
    assert_eq!(config.get_tcp_user_timeout(), Some(&Duration::from_millis(1500)));
    assert_eq!(config.get_keepalives_idle(), Duration::from_secs(7));
    assert_eq!(config.get_keepalives_retries(), Some(127));
    assert_eq!(config.get_connect_timeout(), Some(&Duration::from_secs(10)));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2000))]

    #[test]
    fn an_unescaped_password_never_reaches_a_host_name_or_a_message(
        password in r"(Zq|Zq|1|[@/?:]|[#&=%,; '\\\[\]é]){1,8}",
    ) {
        for text in [
            format!("postgres://u:{password}@h/d?sslmode=disable"),
            format!("postgres://u:{password}@h:1"),
            format!("postgres://h:1/d?user=u&password={password}"),
            format!("host=h password={password} user=u"),
        ] {
            let result = Server::without_environment(&text);
            prop_assert!(!format!("{result:?}").contains("Zq"), "{text}: {result:?}");
            if let Ok(server) = result {
                prop_assert!(server.target.hosts.iter().all(|host| host.name == "h"), "{text}");
            }
        }
    }
}

#[test]
fn fuzzed_connection_strings_are_parsed_or_refused() {
    let examples = [
        "postgres://u:p%40@h:1,[::1]:2/d?connect_timeout=5&options=-c%20a%3Db",
        r"host=h,i port=1,2 password='a\' b' keepalives_idle=9",
        "jdbc:postgresql://h/d?user=u&ssl=true",
        "postgres://h?options[a]=b+c&sslkey=file%3A+a&sslcert=-----BEGIN+A-----",
        "Host=h;Port=1;Username=u",
    ];
    postrider_fuzz::text(&examples, &|text| {
        if let Ok(server) = Server::without_environment(text) {
            assert!(!server.place().is_empty());
        }
    });
}
