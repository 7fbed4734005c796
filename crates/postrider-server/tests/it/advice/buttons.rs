//! Each button of the panel does what it says, whatever was pressed before.
//!
//! `buttons.toml` has the stories. They are told in a generated order, in one troubled database.
//! Afterwards the rest of its advice is followed, and the outcome verified.

use std::collections::BTreeMap;

use postrider_testkit::wait_until;
use serde::Deserialize;

use super::outside::Fate;
use super::panel::Panel;
use super::site::{Site, kind, subscription};
use super::webhooks::create_endpoint;
use super::{all_troubles, recover};
use crate::program::PATIENCE;

/// The sources of the panel's routes, each with the prefix of its paths.
const ROUTERS: [(&str, &str); 2] = [
    ("", include_str!("../../../../postrider-panel/src/lib.rs")),
    ("/endpoints", include_str!("../../../../postrider-panel/src/endpoints.rs")),
];

/// It needs an identity provider, so the tests of `oidc` press it.
const PRESSED_ELSEWHERE: &str = "/people/sign-out";

/// The first also poisons the event that is owed when it begins.
const TROUBLES: [&str; 8] = [
    "an_event_is_poisoned",
    "jobs_are_discarded",
    "a_key_has_gone_on_without_its_job",
    "a_key_is_parked",
    "a_key_is_blocked",
    "the_code_differs_from_the_stored_steps",
    "an_endpoint_fails",
    "a_source_has_the_former_limit",
];

/// The functions with which the stories find their objects.
const LOOK_UPS: &str = "
    set search_path = public, postrider;
    create view public.jobs as
      select id, arguments #>> '{}' as label, state::text, due_at from postrider.job
      union all select id, arguments #>> '{}', state::text, null from postrider.job_history;
    create function public.job_of(text) returns bigint
      return (select id from jobs where label = $1);
    create function public.state_of(text) returns text
      return (select state from jobs where label = $1);
    create function public.event_of(text) returns bigint
      return (select seq from postrider.event where subject = $1);
    create function public.endpoint_of(text) returns bigint
      return (select id from postrider.endpoint where label = $1);
    create view public.deliveries as
      select h.id, h.key, e.subject from postrider.job_history h
      join postrider.subscription s on s.id = h.subscription_id and s.name = 'webhook.delivery'
      join postrider.event e on e.seq = h.event_seq
      where h.state = 'completed'";

/// Something that a visitor does on one page and the pages that it leads to.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Visit {
    page: String,
    /// The texts of the buttons and links, in order.
    press: Vec<String>,
    #[serde(default)]
    enter: BTreeMap<String, String>,
    /// A condition in SQL that is false before, and true afterwards.
    effect: String,
}

/// Replaces the SQL expression between braces by its value.
async fn fill_in(site: &Site, text: &str) -> String {
    let Some((before, rest)) = text.split_once('{') else { return text.to_owned() };
    let (expression, after) = rest.split_once('}').unwrap();
    let value = site.program.count(&format!("select ({expression})::bigint")).await;
    format!("{before}{value}{}", Box::pin(fill_in(site, after)).await)
}

async fn visit(site: &Site, panel: &mut Panel, visit: &Visit) {
    println!("{visit:?}");
    let effect = format!("select (({}) is true)::int::bigint", visit.effect);
    assert_eq!(site.program.count(&effect).await, 0, "it has its effect already");

    let mut entered = Vec::new();
    for (name, value) in &visit.enter {
        entered.push((name.clone(), fill_in(site, value).await));
    }
    panel.visit(&fill_in(site, &visit.page).await).await;
    for text in &visit.press {
        panel.press(text, &entered).await;
    }

    let has_effect = async || match site.program.count(&effect).await {
        1 => Ok(()),
        _ => Err(format!("{visit:?}")),
    };
    wait_until("it has its effect", PATIENCE, has_effect).await;
}

/// Returns a database with something for each button, and nothing broken outside any more.
async fn troubled() -> Site {
    let mut site = Site::new().await;
    site.declare_type("audit").await;
    site.sql("select postrider.record('audit.happened', 'audit:unwanted')").await;
    site.outside.expect("audit:unwanted", Fate::Never);

    let all = all_troubles();
    for name in TROUBLES {
        (all.iter().find(|trouble| trouble.name == name).unwrap().cause)(&mut site).await;
    }

    add_sound_work(&mut site).await;
    site.sql("drop function public.refuse cascade").await;
    for recipient in ["mail", "feed", "ledger", "stock", "crm"] {
        site.outside.mend(recipient);
    }
    site.outside.expect("feed:1", Fate::Never);
    site.outside.expect("stock:2", Fate::Never);
    site.sql(LOOK_UPS).await;
    site
}

/// Adds the jobs, events and declarations that are in no trouble.
async fn add_sound_work(site: &mut Site) {
    create_endpoint(site, "partner", 500).await;
    create_endpoint(site, "former", 500).await;
    site.declare_type("search").await;
    site.record("partner", 1).await;
    site.outside.forget("partner:1");
    let people = "select postrider.record('search.happened', 'person:' || n, '7')
        from generate_series(1, 3) n";
    site.sql(people).await;
    site.work().await;

    site.subscribe(subscription("search")).await;
    site.handle(kind("task", 1)).await;
    site.handle(kind("batch", 1)).await;
    site.sql(
        r#"select postrider.enqueue(split_part(label, ':', 1), to_jsonb(label), delay => '9 days')
           from unnest('{task:early,task:one,task:selected,batch:1,batch:2}'::text[]) label;
           select postrider.set_schedule('task', 'ann', '0 0 29 2 *')"#,
    )
    .await;
    site.run("postrider jobs enqueue task --arguments '\"task:member\"' --group all --delay 9d")
        .await;
    site.run("postrider periodic declare leap task '0 0 29 2 *' --arguments '\"task:leap\"'").await;

    for label in ["task:early", "task:leap"] {
        site.outside.expect(label, Fate::Once);
    }
    for label in ["task:one", "task:selected", "task:member", "batch:1", "batch:2"] {
        site.outside.expect(label, Fate::Never);
    }
}

/// Returns the routes to which no form was posted.
fn unpressed(posted: &[String]) -> Vec<String> {
    let mut routes = Vec::new();
    for (prefix, source) in ROUTERS {
        let paths =
            source.lines().filter_map(|line| line.split_once("\", post(")?.0.split('"').nth(1));
        routes.extend(paths.map(|path| format!("{prefix}{path}")));
    }
    assert!(routes.len() > 30, "the routes are no longer found: {routes:?}");

    let fits = |route: &str, path: &str| {
        let mut parts = route.split('/').zip(path.split('/'));
        route.split('/').count() == path.split('/').count()
            && parts.all(|(expected, part)| expected == part || expected.starts_with('{'))
    };
    routes.retain(|route| route != PRESSED_ELSEWHERE && !posted.iter().any(|it| fits(route, it)));
    routes
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn each_button_of_the_panel_has_its_effect_in_any_order_and_does_no_harm() {
    let stories: BTreeMap<String, Vec<Visit>> =
        toml::from_str(include_str!("buttons.toml")).unwrap();

    for seed in postrider_testkit::seeds_by_tier(1) {
        let mut random = fastrand::Rng::with_seed(seed);
        let mut stories = Vec::from_iter(stories.values());
        random.shuffle(&mut stories);

        let site = Box::pin(troubled()).await;
        let mut panel = Panel::open(&site).await;
        for one in stories.into_iter().flatten() {
            visit(&site, &mut panel, one).await;
        }
        assert_eq!(unpressed(&panel.posted), [""; 0], "add a story to buttons.toml");
        panel.close().await;

        let reports = site.reports().await;
        Box::pin(recover(site, reports, &[], || random.usize(..))).await;
    }
}
