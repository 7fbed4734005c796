//! Generates `docs/reference/fields.md`.

use postrider::JobRequest;
use postrider::fields::{
    Access, Described as _, ENDPOINT, Field, KIND, PERIODIC, SOURCE, SUBSCRIPTION,
};
use postrider_generated::{Page, prose};

const INTRODUCTION: &str = r#"
The command line, [the API](api.md), [plan files](../application/plan.md) and
[the panel](../operating/panel.md) offer the same settings. [The server](settings.md) and
[sinks](sink-settings.md) have settings of their own.

| Object | Set with | Show with | API | Plan section |
|---|---|---|---|---|
| Endpoint | `endpoints create`, `update` | `endpoints show` | `/v1/endpoints` | `endpoints` |
| Source | `sources create`, `update` | `sources show` | `/v1/sources` | `sources` |
| Subscription|`subscriptions create`|`subscriptions show`|`/v1/subscriptions`|`subscriptions` |
| Job kind | `jobs declare` | `subscriptions show` | `/v1/kinds` | `kinds` |
| Job | `jobs enqueue` | `jobs show` | `/v1/jobs` | |
| Periodic job | `periodic declare` | `periodic show` | `/v1/periodic` | `periodic` |

A dot in a key stands for a nested object. JSON and TOML accept these values in either form, and
JSON output uses the second:

| Value | As text | As data |
|---|---|---|
| Timeout | `90s` | `90000` |
| Rate limit | `10/1s` | `{"jobs": 10, "per_ms": 1000}` |
| Doubling backoff | `2s..1m` | `{"exponential": {"base_ms": 2000, "max_ms": 60000}}` |
| Listed backoff | `5s,1m` | `{"list": {"delays_ms": [5000, 60000]}}` |

To clear an endpoint's setting, empty its field in the panel or run
`postrider endpoints update 7 --reset filter`. In the API, send null for a label, filter or rate
limit, and an empty value otherwise.
"#;

fn row(field: &Field, has_portal: bool) -> [String; 2] {
    let mut names = format!("**`{}`**", field.key);
    names.extend((!field.flag.is_empty()).then(|| format!("<br>`{}`", field.flag)));
    let mut meaning = prose(&field.explanation());
    meaning.extend(field.is_fixed.then_some(" Cannot be changed."));
    meaning.extend(field.alias.map(|alias| format!(" Also accepted: `{alias}`.")));
    meaning.extend(field.old_flag.map(|flag| format!(" Also accepted: `--{flag}`.")));

    let default = match field.default {
        _ if field.is_required => " Required.".to_owned(),
        None | Some("") => String::new(),
        Some(default) => format!(" Default: `{default}`."),
    };
    let portal = match field.portal {
        _ if !has_portal => "",
        Access::Hidden => " *The portal hides it.*",
        Access::Read => " *The portal shows it.*",
        Access::Write => " *The portal can set it.*",
    };
    [names, meaning + &default + portal]
}

#[test]
fn the_page_has_every_setting() {
    let title = "Settings of endpoints, sources, subscriptions and jobs";
    let mut page = Page::new(title, "crates/postrider/src/fields");
    page.add(INTRODUCTION.trim());
    for (title, description) in [
        ("Endpoints", &ENDPOINT),
        ("Sources", &SOURCE),
        ("Subscriptions", &SUBSCRIPTION),
        ("Job kinds", &KIND),
        ("Jobs", JobRequest::DESCRIPTION),
        ("Periodic jobs", &PERIODIC),
    ] {
        let has_portal = description.fields().any(|field| field.portal != Access::Hidden);
        page.add(format!("## {title}"));
        let rows = description.fields().map(|field| row(field, has_portal));
        page.table(["Key and argument", "Meaning"], rows);
    }
    page.assert_current("docs/reference/fields.md");
}
