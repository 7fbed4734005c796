//! Version 0.1.1 beside a source whose body limit is over its maximum of 4 MiB.

use super::RELEASE;
use crate::release::Restored;

#[tokio::test]
async fn it_keeps_a_large_body_limit_unless_it_sets_another() {
    let restored = Restored::migrated(RELEASE).await;
    let Some(released) = restored.released_program() else { return };
    let current = restored.program();
    current.ok(&["sources", "create", "hub", "--preset", "github", "--secret", "one"]).await;

    for (flag, value, limit) in
        [("--secret", "two", 25 << 20), ("--body-bytes-max", "4194304", 4 << 20)]
    {
        released.ok(&["sources", "update", "hub", flag, value]).await;
        let shown = current.ok(&["sources", "show", "hub", "--json"]).await.json();
        assert_eq!(shown["body_bytes_max"], limit, "after {flag}");
    }
}
