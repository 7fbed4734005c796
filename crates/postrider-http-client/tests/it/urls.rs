//! URL validation, including every notation of a blocked address.

use postrider_http_client::{Guard, Target, URL_BYTES_MAX};

fn rejection(url: &str) -> String {
    match Target::parse(url, &Guard::default()) {
        Ok(target) => panic!("{url} became {}", target.as_str()),
        Err(error) => error.to_string(),
    }
}

#[test]
fn loopback_is_blocked_in_every_notation() {
    for host in [
        "127.0.0.1",
        "2130706433",
        "0x7f000001",
        "017700000001",
        "127.1",
        "0177.0.0.1",
        "0x7f.1",
        "127.0.0.1.",
        "%31%32%37.0.0.1",
        "127\u{ff0e}0\u{ff0e}0\u{ff0e}1",
        "①②⑦.0.0.1",
        "0",
        "0.0.0.0",
        "[::]",
        "[::1]",
        "[::127.0.0.1]",
        "[::ffff:127.0.0.1]",
        "[::ffff:7f00:1]",
        "[::ffff:0:127.0.0.1]",
        "[64:ff9b::7f00:1]",
        "169.254.169.254",
        "[fd00:ec2::254]",
        "localhost",
        "localhost.",
    ] {
        for url in [format!("http://{host}/"), format!("https://{host}:8443/x")] {
            assert!(rejection(&url).contains("is not allowed"), "{url}");
        }
    }
    assert!(rejection("http:///127.0.0.1").contains("is not allowed"));
}

#[test]
fn invalid_urls_are_rejected_with_a_hint() {
    for (url, reason) in [
        ("", "such as https://"),
        ("example.com/hooks", "such as https://"),
        ("http://", "such as https://"),
        ("ftp://example.com", "https:// or http://"),
        ("file:///etc/passwd", "https:// or http://"),
        ("http://a@127.0.0.1/", "user name"),
        ("https://user:secret@example.com/", "user name"),
        ("https://:secret@example.com/", "user name"),
        ("http://example.com:25/", "port"),
        ("http://example.com:0/", "port"),
        ("http://example.com:1023/", "port"),
        ("http://example.com:99999/", "such as https://"),
        ("https://example..", "no host"),
    ] {
        assert!(rejection(url).contains(reason), "{url}: {}", rejection(url));
    }
    let https = Guard::default().https_only();
    let refused = Target::parse("http://example.com/", &https).unwrap_err();
    assert_eq!(refused.to_string(), "the URL must begin with https://");
    assert!(Target::parse("https://example.com/", &https).is_ok());
}

#[test]
fn unusual_urls_are_normalized_as_in_browsers() {
    let normalize = |url: &str| Target::parse(url, &Guard::default()).unwrap().as_str().to_owned();
    assert_eq!(normalize("HTTPS://Example.COM./a/../b?x=ä#part"), "https://example.com/b?x=%C3%A4");
    assert_eq!(normalize("https://bücher.example/"), "https://xn--bcher-kva.example/");
    assert_eq!(normalize("https://example.com:443/\r\nX: y"), "https://example.com/X:%20y");
}

#[test]
fn a_url_may_have_4096_bytes_before_and_after_encoding() {
    let padded = |url: &str| format!("{url}{}", "a".repeat(URL_BYTES_MAX - url.len()));
    let longest = padded("https://example.com/");
    assert_eq!(Target::parse(&longest, &Guard::default()).unwrap().as_str(), longest);
    assert_eq!(rejection(&format!("{longest}a")), "the URL is over 4096 bytes long");
    assert!(rejection(&padded("https://example.com/ä")).contains("percent-encoded"));
}

#[test]
fn the_origin_has_the_port_but_no_path_or_query() {
    let target = Target::parse("https://example.com:1024/a?token=b", &Guard::default()).unwrap();
    assert_eq!(target.origin(), "https://example.com:1024");
}

#[test]
fn allowing_a_range_allows_nothing_else() {
    let guard = Guard::default().allow("127.0.0.0/8").unwrap().allow("::1").unwrap();
    for url in ["http://127.1/", "http://[::1]:8080/", "http://[64:ff9b::7f00:1]/"] {
        assert!(Target::parse(url, &guard).is_ok(), "{url}");
    }
    for url in ["http://10.0.0.1/", "http://0/", "http://[::ffff:127.0.0.1]/"] {
        assert!(Target::parse(url, &guard).is_err(), "{url}");
    }
    let all = Guard::default().allow("0.0.0.0/0").unwrap().allow("::/0").unwrap();
    for url in ["http://169.254.169.254/", "http://[::ffff:169.254.169.254]/"] {
        assert!(Target::parse(url, &all).is_err(), "{url}");
    }
    assert!(Guard::default().allow("10.0.0.0/33").unwrap_err().contains("such as 10.20.0.0/16"));
}
