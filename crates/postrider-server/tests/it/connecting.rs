//! Logins and TLS against a private server. `psql` gets the same input and must agree.

use std::fs;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, chown};
use std::path::PathBuf;

use postrider_embedded::{PrivateServer, ServerOptions};
use tokio::process::Command;

use crate::program::{Ended, command, end};

const CONNECTS: &str = "";
const UNTRUSTED: &str = "not signed by a trusted";
const NO_LIST: &str = "not covered by a current revocation list";
const PASSWORD: &str = r"Geheim @:/\%41";
const ACCESS: &str = "\
    hostssl all by_certificate 127.0.0.1/32 cert
    hostnossl all plain_only 127.0.0.1/32 trust
    hostssl all tls_only 127.0.0.1/32 trust
    host all by_certificate,plain_only,tls_only 127.0.0.1/32 reject
    host all all 127.0.0.1/32 scram-sha-256\n";

struct Fixture {
    server: PrivateServer,
    /// The clients' home and working directory.
    home: PathBuf,
}

impl Fixture {
    async fn start() -> Self {
        let server = PrivateServer::start(ServerOptions::fast_and_unsafe()).await.unwrap();
        end(command(&["migrate", "--database-url", &server.url()])).await.code(0);
        let database = postrider::Database::without_environment(&server.url()).unwrap();
        let client = database.connect().await.unwrap();
        for role in ["app", "by_certificate", "plain_only", "tls_only"] {
            let create = format!("create role {role} login superuser password '{PASSWORD}'");
            client.batch_execute(&create).await.unwrap();
        }
        let home = server.data_dir().join("home");
        fs::create_dir_all(home.join(".postgresql")).unwrap();
        Self { server, home }
    }

    async fn with_certificates() -> Self {
        let fixture = Self::start().await;
        let mut script = Command::new("sh");
        script.args(["-c", include_str!("connecting/certificates.sh")]).current_dir(&fixture.home);
        end(script).await.code(0);
        fixture
    }

    /// Restarts the server with a certificate and further settings.
    async fn serve(&mut self, name: &str, settings: &str) {
        let data = self.server.data_dir();
        let certificate = format!("{name}.crt");
        let key = format!("{name}.key");
        for (from, to) in [(&*certificate, "server.crt"), (&key, "server.key"), ("root.crt", "ca")]
        {
            fs::copy(self.home.join(from), data.join(to)).unwrap();
            chown(data.join(to), Some(data.metadata().unwrap().uid()), None).unwrap();
        }
        let settings = format!("ssl=on\nssl_ca_file=ca\n{settings}\n");
        fs::write(data.join("postgresql.auto.conf"), settings).unwrap();
        fs::write(data.join("pg_hba.conf"), ACCESS).unwrap();
        self.server.restart().await.unwrap();
    }

    fn write(&self, name: &str, contents: &str, mode: u32) {
        fs::write(self.home.join(name), contents).unwrap();
        fs::set_permissions(self.home.join(name), fs::Permissions::from_mode(mode)).unwrap();
    }

    async fn run(&self, mut client: Command) -> Ended {
        client.current_dir(&self.home).env_clear().env("HOME", &self.home).envs([
            ("PGHOST", "localhost"),
            ("PGHOSTADDR", "127.0.0.1"),
            ("PGPORT", &self.server.port().to_string()),
            ("PGDATABASE", "postgres"),
            ("PGUSER", "app"),
            ("PGPASSWORD", PASSWORD),
            ("SSL_CERT_FILE", "root.crt"),
        ]);
        end(client).await
    }

    /// Expects Postrider to connect, or to fail with `error`.
    async fn expect(&self, text: &str, error: &str) {
        let ended = self.run(command(&["types", "list", "-vvv", "--database-url", text])).await;
        assert!(ended.err.contains(error) && !ended.err.contains("Geheim"), "{text}: {ended:?}");
        assert_eq!(ended.err.contains("error: "), error != CONNECTS, "{text}: {ended:?}");
    }

    /// The same, and expects the same outcome of `psql`.
    async fn compare(&self, text: &str, error: &str) {
        self.expect(text, error).await;
        let mut psql = Command::new(self.server.bin_dir().join("psql"));
        psql.args(["-XwAtc", "select 1"]).args(Some(text).filter(|text| !text.is_empty()));
        let ended = self.run(psql).await;
        assert_eq!(ended.out == "1\n", error == CONNECTS, "psql {text}: {ended:?}");
    }
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn variables_password_files_and_services_work_as_in_psql() {
    let fixture = Fixture::start().await;
    let line = r"localhost:*:postgres:app:Geheim @\:/\\%41";
    let services = "# ours\r\n[shop]\r\ndbname=missing\r\n[broken]\r\npassword Geheim\r\n";
    fixture.write("open", line, 0o644);
    fixture.write(".pgpass", line, 0o600);
    fixture.write(".pg_service.conf", services, 0o644);
    for (text, error) in [
        ("", CONNECTS),
        ("password=''", CONNECTS),
        ("password='' host=db.test", "asks for a password"),
        ("password='' passfile=open", "chmod 600"),
        ("service=shop", "\"missing\" does not exist"),
        ("service=shop dbname=postgres", CONNECTS),
        ("service=broken", "line 5"),
        ("service=absent", "not defined"),
        ("target_session_attrs=primary gssencmode=disable client_encoding=utf8", CONNECTS),
        ("target_session_attrs=prefer-standby", CONNECTS),
        ("target_session_attrs=standby", "not a standby"),
        ("target_session_attrs=read-only", "cannot be used"),
        ("sslmode=require", "does not offer TLS"),
        ("channel_binding=require", "does not use channel binding"),
    ] {
        fixture.compare(text, error).await;
    }
    fixture.write(".pgpass", &format!("\u{feff}{line}\r\n"), 0o600);
    let replaced = command(&["types", "list", "--database-url", "postgres://a?host=localhost"]);
    fixture.run(replaced).await.code(0).complains("`host` replaces");
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let ports = format!("{},{}", silent.local_addr().unwrap().port(), fixture.server.port());
    let hosts = "host=db.test,localhost hostaddr=127.0.0.1,127.0.0.1 password=''";
    fixture.expect(&format!("{hosts} port={ports} connect_timeout=2"), CONNECTS).await;
}

#[tokio::test]
#[ignore = "full tier: needs OpenSSL"]
async fn server_certificates_are_judged_as_psql_judges_them() {
    let mut fixture = Fixture::with_certificates().await;
    let mut served = "";
    for (certificate, text, error) in [
        ("self", "sslrootcert=self.crt channel_binding=require", CONNECTS),
        ("self", "sslrootcert=other-self.crt", UNTRUSTED),
        ("self", "sslrootcert=''", UNTRUSTED),
        ("self", "sslmode=require", UNTRUSTED),
        ("self", "sslmode=require sslrootcert=''", CONNECTS),
        ("self", "sslrootcert=missing", "`missing` cannot be read"),
        ("v1", "", CONNECTS),
        ("v1", "ssl_max_protocol_version=TLSv1.2", CONNECTS),
        ("v1", "sslrootcert=other-root.crt", UNTRUSTED),
        ("v1", "host=db.test", "not for \"db.test\""),
        ("v1", "host=db.test sslmode=verify-ca", CONNECTS),
        ("v1", "sslcrl=empty.crl", CONNECTS),
        ("v1", "sslcrldir=lists", CONNECTS),
        ("v1", "sslcrl=v1.crl", "revoked"),
        ("v1", "sslcrl=other.crl", NO_LIST),
        ("v1", "sslcrl=expired.crl", NO_LIST),
        ("chained", "sslcrl=both.crl", CONNECTS),
        ("chained", "sslcrl=empty.crl", NO_LIST),
        ("chained", "sslcrl=middle.crl sslrootcert=middle.crt", "revoked"),
        ("san", "host=db.test", CONNECTS),
        ("san", "", "not for \"localhost\""),
        ("san", "host=db.test sslrootcert=other-root.crt", UNTRUSTED),
        ("san", "host=db.test sslcrldir=lists", "revoked"),
        ("common-name", "", CONNECTS),
        ("expired", "", "has expired"),
        ("by-client", "", "the server's certificate"),
        ("by-too-deep", "", "the server's certificate"),
        ("by-limited", "host=db.test", "cannot be used"),
        ("by-no-signing", "", UNTRUSTED),
        ("by-client-root", "sslrootcert=client-root.crt", "extended key usage"),
        ("for-clients", "", "cannot be used"),
    ] {
        if std::mem::replace(&mut served, certificate) != certificate {
            eprintln!("serving {certificate}.crt");
            fixture.serve(certificate, "").await;
        }
        fixture.compare(&format!("sslmode=verify-full sslrootcert=root.crt {text}"), error).await;
    }
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn client_certificates_default_files_and_optional_tls_work_as_in_psql() {
    let mut fixture = Fixture::with_certificates().await;
    fixture.serve("v1", "ssl_max_protocol_version='TLSv1.2'").await;
    for (text, error) in [
        ("user=tls_only sslmode=allow", CONNECTS),
        ("user=tls_only sslmode=disable", "pg_hba.conf"),
        ("user=plain_only", CONNECTS),
        ("user=plain_only sslmode=require", "pg_hba.conf"),
        ("ssl_min_protocol_version=TLSv1.3", CONNECTS),
        ("ssl_min_protocol_version=TLSv1.3 sslmode=require", "TLS versions"),
        ("user=by_certificate", "set sslcert and sslkey"),
        ("user=by_certificate sslcert=client.crt sslkey=client.key", CONNECTS),
        ("user=by_certificate sslcert=client.crt sslkey=client.der", CONNECTS),
        ("user=by_certificate sslcert=client.crt sslkey=open.key", "chmod 600"),
        ("user=by_certificate sslcert=client.crt sslkey=v1.key", "does not match"),
    ] {
        fixture.compare(text, error).await;
    }
    // psql falls back to plain text. The server may close the socket before its alert is read.
    let rejected = ["types", "list", "--database-url", "sslcert=self.crt sslkey=self.key"];
    let ended = fixture.run(command(&rejected)).await;
    let error = ended.err.split_once("error: ").expect("the login fails").1;
    assert!(error.contains("rejected the client"), "{ended:?}");
    // psql skips the missing list, decrypts the key, and knows `system` only since version 16.
    fixture.expect("sslmode=require sslrootcert=root.crt sslcrl=missing", "cannot be read").await;
    fixture.expect("sslcert=client.crt sslkey=encrypted.key", "openssl pkey").await;
    fixture.expect("sslrootcert=system", CONNECTS).await;
    fixture.serve("self", "").await;
    fixture.expect("sslrootcert=system", UNTRUSTED).await;
    for (file, default, error) in [
        ("self.crt", "root.crt", "client certificate"),
        ("client.crt", "postgresql.crt", "no private key"),
        ("client.key", "postgresql.key", CONNECTS),
        ("empty.crl", "root.crl", NO_LIST),
    ] {
        fs::copy(fixture.home.join(file), fixture.home.join(".postgresql").join(default)).unwrap();
        fixture.compare("user=by_certificate sslmode=verify-full", error).await;
    }
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn a_default_client_certificate_for_another_server_is_omitted_and_tls_stays() {
    let mut fixture = Fixture::with_certificates().await;
    fixture.serve("v1", "").await;
    for name in ["self", "by-other-root"] {
        for extension in ["crt", "key"] {
            let default = fixture.home.join(format!(".postgresql/postgresql.{extension}"));
            fs::copy(fixture.home.join(format!("{name}.{extension}")), default).unwrap();
        }
        for text in ["", "sslmode=require", "ssl_max_protocol_version=TLSv1.2"] {
            fixture.expect(&format!("user=tls_only {text}"), CONNECTS).await;
        }
    }
}

#[tokio::test]
async fn a_misplaced_url_is_not_echoed() {
    let url = "postgres://app:Geheim@db.test/shop";
    for arguments in [
        &[url][..],
        &["migrate", url],
        &["migrate", "--database-url", "host=db.test", "password=Geheim"],
        &["serve", "--also-database-url", "host=db.test password=Geheim"],
    ] {
        let ended = end(command(arguments)).await.code(2).complains("database-url");
        assert!(!ended.err.contains("Geheim") && !ended.err.contains("was named"), "{ended:?}");
    }
    for line in ["events show ", "jobs show ", "migrate --config ", "migrate --config=", "plan "] {
        let ended = end(command(&format!("{line}{url}").split(' ').collect::<Vec<_>>())).await;
        assert!(!ended.code(2).complains("not shown").err.contains("Geheim"), "{line}");
    }
}

#[tokio::test]
#[ignore = "full tier: needs OpenSSL"]
async fn the_settings_and_certificates_in_a_url_of_sqlx_reach_the_server() {
    let mut fixture = Fixture::with_certificates().await;
    fixture.serve("v1", "").await;
    let address = format!("localhost:{}/postgres", fixture.server.port());

    let path = |name: &str| format!("file: {}", fixture.home.join(name).display());
    let text = |name: &str| fs::read_to_string(fixture.home.join(name)).unwrap();
    let files = ["root.crt", "client.crt", "client.key"];
    for [root, certificate, key] in [files.map(path), files.map(text)] {
        // sqlx encodes its parameters with the same crate.
        let parameters = [
            ("hostaddr", "127.0.0.1"),
            ("sslmode", "verify-full"),
            ("sslrootcert", &root),
            ("sslcert", &certificate),
            ("sslkey", &key),
            ("statement-cache-capacity", "100"),
            ("options[shop.note]", r"a+b c\d"),
        ];
        let url = format!("postgres://by_certificate@{address}");
        let url = reqwest::Url::parse_with_params(&url, parameters).unwrap();

        let database = postrider::Database::without_environment(url.as_str()).unwrap();
        let client = database.connect().await.unwrap();
        let row = client.query_one("show shop.note", &[]).await.unwrap();
        assert_eq!(row.get::<_, &str>(0), r"a+b c\d");
    }
}
