//! The pool against a real server.

use futures_util::FutureExt as _;
use futures_util::future::{join_all, try_join_all};
use postrider_testkit::{Proxy, TestDatabase, TestServer, wait_until};
use tokio::time::advance;

use super::demand::{BACKGROUND_TURN_WAIT, PERIOD, WAITS_MAX};
use super::*;
use crate::connect::only_text;
use crate::store::stopped_clock::StoppedClock;
use crate::store::{Connection as _, PooledConnection};
use crate::{DatabaseLogin, PasswordSource, Schema};

const PATIENCE: Duration = Duration::from_secs(120);

fn store(url: &str, size: usize) -> Store {
    Store::new(&Database::new(url).unwrap().pool_size(size), &Schema::default())
}

async fn check_out(store: &Store, count: usize) -> Vec<PooledConnection> {
    try_join_all((0..count).map(|_| store.connection())).await.unwrap()
}

async fn backend(connection: &PooledConnection) -> String {
    // tidy: sql — a question of a test.
    only_text(connection.plain(), "select pg_backend_pid()").await.unwrap().unwrap()
}

async fn wait_for(store: &Store, what: &str, holds: impl Fn(&State) -> bool) {
    let check = async || holds(&store.pool.state()).then_some(()).ok_or("not yet".to_owned());
    wait_until(what, PATIENCE, check).await;
}

async fn wait_stalled(store: &Store) {
    wait_for(store, "a new connection has stalled", |state| {
        state.trouble() == Some(Trouble::Stalled)
    })
    .await;
}

#[tokio::test]
async fn statements_that_meet_take_turns_until_that_happens_often() {
    let test = StoppedClock::new().await;
    let mut held = test.store.connection().await.unwrap();

    for _ in 0..WAITS_MAX {
        let mut next = test.store.connection();
        assert!((&mut next).now_or_never().is_none());
        assert!(!test.store.pool.state().is_opening());
        drop(held);
        held = next.await.unwrap();
    }

    test.store.connection().await.unwrap();
    assert_eq!(test.store.pool.size(), 2);
}

#[tokio::test]
async fn background_statements_take_turns_unless_one_takes_very_long() {
    let test = StoppedClock::new().await;
    let store = test.store.in_background();
    let _held = store.connection().await.unwrap();

    let mut next = Vec::from_iter((0..WAITS_MAX * 2).map(|_| store.connection()));
    for _ in 0..2 {
        assert!(join_all(&mut next).now_or_never().is_none());
        assert!(!store.pool.state().is_opening());
        advance(BACKGROUND_TURN_WAIT * 2 / 3).await;
    }

    next.swap_remove(0).await.unwrap();
    assert_eq!(store.pool.size(), 2);
}

#[tokio::test]
async fn a_pool_shrinks_to_what_the_last_period_needed_but_keeps_one_connection() {
    let test = StoppedClock::new().await;
    let background = test.store.in_background();
    let mut sizes = Vec::new();

    for (store, at_once) in [(&test.store, 4), (&test.store, 3), (&background, 3), (&background, 0)]
    {
        check_out(store, at_once).await;
        tokio::task::yield_now().await;
        advance(PERIOD + Duration::from_millis(1)).await;
        tokio::task::yield_now().await;
        sizes.push(store.pool.size());
    }
    assert_eq!(sizes, [4, 3, 1, 1]);
}

#[tokio::test]
async fn a_pool_keeps_its_limit_however_often_it_shrinks_and_grows() {
    let db = TestDatabase::create().await;
    let store = store(&db.url(), 5);

    for size in [2, 4, 2, 4] {
        assert_eq!(store.resize(size), size);
        let connections = check_out(&store, size).await;
        // One more user waits for these, and opens no connection.
        futures_util::join!(check_out(&store, 1), async { drop(connections) });
        assert_eq!(store.pool.size(), size);
    }

    let _connections = check_out(&store, 3).await;
    assert_eq!((store.resize(2), store.pool.size()), (3, 3));
}

#[tokio::test]
async fn a_caller_of_an_exhausted_pool_is_told_so_in_the_end() {
    let test = StoppedClock::new().await;
    test.store.resize(1);
    let _held = test.store.connection().await.unwrap();

    let mut next = test.store.connection();
    let error = loop {
        match (&mut next).now_or_never() {
            Some(result) => break result.err().unwrap(),
            None => advance(POOL_WAIT).await,
        }
    };
    assert_eq!(error.kind(), ErrorKind::Busy);
}

#[tokio::test]
async fn a_caller_takes_a_returned_connection_while_a_pooler_stalls_the_new_one() {
    let db = TestDatabase::create().await;
    let pooler = Proxy::as_session_pooler(&db.url(), 1).await;
    let url = pooler.url_through(&db.url());

    // The second kind has nothing to set up, and must still see a connection answer.
    for store in [store(&url, 8), store(&url, 8).unnamed_statements()] {
        let first = store.connection().await.unwrap();
        let id = backend(&first).await;

        let (second, ()) = futures_util::join!(store.connection(), async {
            wait_stalled(&store).await;
            drop(first);
        });
        assert_eq!(store.pool.size(), 1);
        assert_eq!(backend(&second.unwrap()).await, id);
        wait_for(&store, "the pool leaves the pooler's line", |state| !state.is_opening()).await;
    }
}

#[tokio::test]
async fn every_caller_gets_the_error_of_connecting() {
    let db = TestDatabase::create().await;
    let proxy = Proxy::to_database(&db.url()).await;
    proxy.cut();

    let missing = db.url().replace(db.name(), "missing");
    for url in [missing, proxy.url_through(&db.url())] {
        let alone = Database::new(&url).unwrap().connect().await.unwrap_err();
        let store = store(&url, 2);

        for result in join_all((0..5).map(|_| store.connection())).await {
            let error = result.err().unwrap();
            assert_eq!((error.kind(), error.hint()), (alone.kind(), alone.hint()), "{error}");
        }
    }
}

#[tokio::test]
async fn a_failed_login_fails_no_caller_while_a_connection_may_be_returned() {
    let db = TestDatabase::create().await;
    let store = store(&db.url(), 2);
    let held = store.connection().await.unwrap();

    let server = Database::new(&TestServer::shared().await).unwrap().connect().await.unwrap();
    // tidy: sql — a fault of a test.
    let refuse = format!("alter database {} allow_connections false", db.name());
    server.batch_execute(&refuse).await.unwrap();

    let (served, ()) = futures_util::join!(store.connection(), async {
        wait_for(&store, "a login fails", |state| state.trouble() == Some(Trouble::Failed)).await;
        drop(held);
    });
    assert!(served.is_ok());
}

#[tokio::test]
async fn a_panic_while_connecting_is_an_error() {
    async fn password(_: DatabaseLogin) -> std::io::Result<String> {
        panic!("a test's callback")
    }

    let database = Database::without_environment("postgres://nobody@127.0.0.1:1/none").unwrap();
    let database = database.password_source(PasswordSource::callback(password));
    let store = Store::new(&database, &Schema::default());
    assert!(store.connection().await.is_err());
}

#[tokio::test]
async fn a_caller_that_gives_up_leaves_no_connection_behind() {
    let db = TestDatabase::create().await;
    let store = store(&db.url(), 1);

    assert!(store.connection().now_or_never().is_none());
    store.close_idle();
    assert!(!store.pool.state().is_opening());

    let held = store.connection().await.unwrap();
    let [mut served, mut next] = [store.connection(), store.connection()];
    assert!(join_all([&mut served, &mut next]).now_or_never().is_none());
    drop(held);
    drop(served);
    assert!(next.now_or_never().is_some_and(|connection| connection.is_ok()));
    assert_eq!(store.pool.size(), 1);
}

#[tokio::test]
async fn a_renewal_passes_the_line() {
    let db = TestDatabase::create().await;
    let store = store(&db.url(), 1);
    let renewals = store.for_renewals();
    let held = store.connection().await.unwrap();

    let [mut work, mut renewal] = [store.connection(), renewals.connection()];
    assert!(join_all([&mut work, &mut renewal]).now_or_never().is_none());
    drop(held);
    assert!((&mut work).now_or_never().is_none());
    assert!(renewal.now_or_never().is_some());
}

#[tokio::test]
async fn a_lost_reserved_connection_is_replaced_by_the_next_that_work_returns() {
    let db = TestDatabase::create().await;
    let pooler = Proxy::as_session_pooler(&db.url(), 3).await;
    let url = pooler.url_through(&db.url());
    let store = store(&url, 8);
    let renewals = store.for_renewals();
    let _reservation = store.reserve_for_renewals();
    let mut held = check_out(&store, 2).await;

    // Another client is the next in the pooler's line, and so takes the slot.
    let reserved = backend(&renewals.connection().now_or_never().unwrap().unwrap()).await;
    let other = Database::new(&url).unwrap().connect().await.unwrap();
    let (answered, ()) = futures_util::join!(other.batch_execute(""), async {
        pooler.wait_holding(1).await;
        // tidy: sql — a fault of a test.
        let end = format!("select pg_terminate_backend({reserved})");
        db.client().await.batch_execute(&end).await.unwrap();
    });
    answered.unwrap();
    wait_for(&store, "the loss is noticed", |state| state.size() == 2).await;

    let mut work = store.connection();
    assert!((&mut work).now_or_never().is_none());
    held.pop();
    assert!((&mut work).now_or_never().is_none());
    assert!(renewals.connection().now_or_never().is_some());
}

#[tokio::test]
async fn work_shares_the_reserved_connection_if_there_is_no_other() {
    let db = TestDatabase::create().await;
    let pooler = Proxy::as_session_pooler(&db.url(), 1).await;
    let store = store(&pooler.url_through(&db.url()), 8);
    let _reservation = store.reserve_for_renewals();

    let id = backend(&store.connection().await.unwrap()).await;
    assert_eq!(backend(&store.for_renewals().connection().await.unwrap()).await, id);
}

#[tokio::test]
async fn a_late_renewal_is_followed_on_a_connection_that_has_just_answered() {
    let db = TestDatabase::create().await;
    let store = store(&db.url(), 1);
    let renewals = store.for_renewals();
    let _reservation = store.reserve_for_renewals();
    let idle = backend(&store.connection().await.unwrap()).await;

    let both = check_out(&renewals, 2).await;
    assert_ne!(backend(&both[1]).await, idle);
    drop(both);
    assert_eq!(store.pool.size(), 2);
}

#[tokio::test]
async fn room_is_made_by_all_connections_but_the_reserved_one_and_one_for_work() {
    let db = TestDatabase::create().await;
    let store = store(&db.url(), 3);
    let _reservation = store.reserve_for_renewals();
    let held = check_out(&store, 3).await;

    store.room_for(&Database::new("postgres://elsewhere@127.0.0.1:1/none").unwrap()).make();
    assert_eq!(store.pool.state().limit(), 3);

    let room = store.room_for(&Database::new(&db.url()).unwrap());
    room.make();
    drop(held);
    for size in [3, 2, 2] {
        assert_eq!(store.pool.size(), size);
        room.make();
    }

    drop(room);
    check_out(&store, 3).await;
}
