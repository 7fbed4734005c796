//! Writing and reading history files.

use std::fs;

use postrider_checker::{
    Delivery, Fact, History, Item, Options, Outcome, Recipient, Writer, check,
};

use crate::script::{Directory, lines};

#[test]
fn a_writer_killed_at_any_byte_loses_only_its_last_line() {
    let directory = Directory::new();
    let path = directory.0.join("a.jsonl");
    for line in lines(r"committed a1; ran é\😀 job=-12; rewind; ordered; rest; ['start']") {
        for end in 1..line.len() - 1 {
            fs::write(&path, [line.as_bytes(), &line.as_bytes()[..end]].concat()).unwrap();
            Writer::open(&path, "restarted").unwrap().write(Fact::AtRest {}).unwrap();
            let mut writers = Vec::new();
            assert_eq!(directory.history().read(&mut |entry| writers.push(entry.by)).unwrap(), 1);
            assert_eq!(writers, ["w1", "restarted"]);
        }
    }
}

#[test]
fn a_damaged_or_misspelt_line_is_an_error_that_names_its_place() {
    let directory = Directory::new();
    for (line, problem) in [
        ("hello", "expected value"),
        (r#"{"at":1,"by":"a"}"#, "missing a fact"),
        (r#"{"at":1,"by":"a","recieved":{}}"#, "unknown variant `recieved`"),
        (r#"{"at":1,"by":"a","recipient":{"name":"r","order":true}}"#, "unknown field `order`"),
        (r#"{"at":1,"by":"a","note":"","at_rest":{}}"#, "more than one fact"),
        (r#"{"at":1798189000000000000,"by":"a","note":""}"#, "microseconds"),
    ] {
        fs::write(directory.0.join("a.jsonl"), format!("\r\n{line}\n")).unwrap();
        let error = check(&directory.history(), &Options::default()).unwrap_err().to_string();
        assert!(error.contains("a.jsonl, line 2") && error.contains(problem), "{error}");
    }
}

/// `POSTRIDER_IT_HISTORY_EVENTS=1000000` runs this at full size.
#[test]
fn one_loss_is_found_in_a_long_history_of_several_files() {
    let events = std::env::var("POSTRIDER_IT_HISTORY_EVENTS").map_or(500, |n| n.parse().unwrap());
    let directory = Directory::new();
    let open = |name| Writer::open(&directory.0.join(format!("{name}.jsonl")), name).unwrap();
    let producer = open("producer");
    let workers = [open("a"), open("z")];
    let recipient = Recipient { name: "r".into(), ordered: true, ..Recipient::default() };
    producer.write(Fact::Recipient(recipient)).unwrap();
    for number in 0..events {
        let item = format!("event-{number}");
        let at = number * 10;
        let key = (number % 99).to_string();
        let position = u64::try_from(number).ok();
        let to = vec!["r".into()];
        let items = vec![Item { item: item.clone(), key, position, to, ..Item::default() }];
        let transaction = item.clone();
        producer
            .write_at(at, Fact::Produced { transaction: item.clone(), xid: None, items })
            .unwrap();
        producer.write_at(at, Fact::Ended { transaction, outcome: Outcome::Committed }).unwrap();
        let delivery = Delivery { item, recipient: "r".into(), ..Delivery::default() };
        if number != 321 {
            let worker = &workers[usize::from(number % 2 == 0)];
            worker.write_at(at + 1, Fact::Started(delivery.clone())).unwrap();
            worker.write_at(at + 2, Fact::Succeeded(delivery)).unwrap();
        }
    }
    producer.write(Fact::AtRest {}).unwrap();
    // A file that is named twice counts once.
    let history = History::open(&[directory.0.clone(), directory.0.join("a.jsonl")]).unwrap();
    let report = check(&history, &Options::default()).unwrap();
    let summaries: Vec<_> = report.findings.iter().map(|finding| &finding.summary).collect();
    assert_eq!(summaries, ["event-321 was committed, but never reached r"]);
}
