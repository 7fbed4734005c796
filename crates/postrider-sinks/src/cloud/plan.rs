//! Decides which waiting messages go into which request of a round.
//!
//! The requests of a round are sent concurrently. So that the messages of a key keep their order,
//! a round has them in one request, and leaves none out before one that it takes.

use std::collections::HashMap;

/// The maximum number of requests in a round.
const REQUESTS_MAX: usize = 32;

/// The limits of one request.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Rules {
    pub(crate) messages_max: usize,
    /// A message that exceeds this size is sent alone.
    pub(crate) bytes_max: usize,
    pub(crate) packing: Packing,
    /// Whether every event has the same destination.
    pub(crate) has_one_destination: bool,
}

/// Which messages may share a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Packing {
    /// Any messages.
    Mixed,
    /// Messages with different keys, because one could be stored although the one before it failed.
    #[cfg_attr(not(any(test, feature = "_aws")), expect(dead_code, reason = "only for AWS"))]
    DistinctKeys,
    /// Messages with the same key.
    SameKey,
}

/// What planning needs to know of a message.
#[derive(Debug, Clone, Copy)]
pub(super) struct Item<'a> {
    /// The event's index in its batch.
    pub(super) index: usize,
    pub(super) destination: &'a str,
    pub(super) key: &'a str,
    pub(super) bytes: usize,
    /// Whether it needs a request of its own, after a shared one was refused as a whole.
    pub(super) is_alone: bool,
}

/// Takes the next round's requests from `waiting`. No request is empty.
pub(super) fn round<'a>(waiting: &mut Vec<Item<'a>>, rules: Rules) -> Vec<Vec<Item<'a>>> {
    let mut requests: Vec<Vec<Item<'a>>> = Vec::new();
    // The request that has a key's latest message, or `None` if that message still waits.
    let mut latest: HashMap<(&str, &str), Option<usize>> = HashMap::new();
    waiting.retain(|item| {
        let fits = |request: &Vec<Item<'_>>| {
            let bytes = request.iter().map(|other| other.bytes).sum::<usize>() + item.bytes;
            let may_share = !item.is_alone && !request[0].is_alone;
            let has_room = request.len() < rules.messages_max && bytes <= rules.bytes_max;
            may_share && has_room && request[0].destination == item.destination
        };

        let chosen = match (latest.get(&(item.destination, item.key)), rules.packing) {
            (Some(_), Packing::DistinctKeys) => None,
            (Some(at), _) => at.filter(|at| fits(&requests[*at])),
            (None, packing) => {
                let shared = requests.iter().position(fits).filter(|_| packing != Packing::SameKey);
                shared.or((requests.len() < REQUESTS_MAX).then_some(requests.len()))
            }
        };

        latest.insert((item.destination, item.key), chosen);
        match chosen {
            Some(at) if at < requests.len() => requests[at].push(*item),
            Some(_) => requests.push(vec![*item]),
            None => {}
        }
        chosen.is_none()
    });
    requests
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Plans all rounds for messages given as key and size, and returns their indexes.
    fn rounds(packing: Packing, messages: &[(&str, usize)]) -> Vec<Vec<Vec<usize>>> {
        let rules = Rules { messages_max: 3, bytes_max: 10, packing, has_one_destination: true };
        let items = messages.iter().enumerate().map(|(index, &(key, bytes))| Item {
            index,
            destination: "a",
            key,
            bytes,
            is_alone: false,
        });
        let mut waiting: Vec<Item<'_>> = items.collect();
        let indexes = |request: Vec<Item<'_>>| request.iter().map(|item| item.index).collect();
        let mut rounds = Vec::new();
        while !waiting.is_empty() {
            rounds.push(round(&mut waiting, rules).into_iter().map(indexes).collect());
        }
        rounds
    }

    #[test]
    fn the_packing_decides_which_keys_share_a_request() {
        let messages = [("a", 1), ("b", 1), ("a", 1), ("a", 1), ("c", 1)];
        let mixed = [vec![vec![0, 1, 2], vec![4]], vec![vec![3]]];
        assert_eq!(rounds(Packing::Mixed, &messages), mixed);
        let distinct = [[vec![0, 1, 4]], [vec![2]], [vec![3]]];
        assert_eq!(rounds(Packing::DistinctKeys, &messages), distinct);
        assert_eq!(rounds(Packing::SameKey, &messages), [[vec![0, 2, 3], vec![1], vec![4]]]);
    }

    #[test]
    fn a_small_message_does_not_overtake_a_large_one_with_its_key() {
        let messages = [("a", 4), ("a", 11), ("a", 1), ("b", 6)];
        assert_eq!(rounds(Packing::Mixed, &messages), [[vec![0, 3]], [vec![1]], [vec![2]]]);
    }

    #[test]
    fn a_round_has_a_limited_number_of_requests() {
        let keys: Vec<String> = (0..=REQUESTS_MAX).map(|n| n.to_string()).collect();
        let messages: Vec<_> = keys.iter().map(|key| (key.as_str(), 1)).collect();
        let sizes: Vec<usize> = rounds(Packing::SameKey, &messages).iter().map(Vec::len).collect();
        assert_eq!(sizes, [REQUESTS_MAX, 1]);
    }
}
