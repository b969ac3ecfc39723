//! Linearizable reads with fewer messages than the library sends, and without a clock.
//!
//! A leader may answer a read once a majority was still in its term after the read began. The library
//! shows that with a heartbeat to every follower. Two shortcuts show the same:
//!
//! - A follower asks after its read began, and names its term. If the two of them are a majority, the
//!   leader answers at once: 2 messages instead of 6.
//! - For its own reads, the leader asks only the followers that confirmed the last one: 2 instead of 4.
//!   If they stay silent, the next periodic heartbeat carries the question to all.
//!
//! Among more voters, a follower finds the rest of the majority itself (`polls.rs`).

use bytes::Bytes;
use raft::StateRole;
use raft::eraftpb::{Message, MessageType};

use crate::node::Node;
use crate::polls;

/// Starts a read, and adjusts the messages that the library made for it.
pub fn ask(node: &mut Node, context: Vec<u8>) {
    let first = node.raw.raft.msgs.len();
    let is_only_read = node.raw.raft.pending_read_count() == 0;
    node.raw.read_index(context);
    let raft = &mut node.raw.raft;
    let mut messages = raft.msgs.split_off(first);
    if raft.state != StateRole::Leader {
        // Not in `term`: the library panics when it passes on such a question. Earlier releases ignore `log_term`.
        messages.iter_mut().for_each(|question| question.log_term = raft.term);
        messages.iter_mut().for_each(|question| polls::begin(node, question));
    } else if is_only_read && raft.prs().has_quorum(&node.confirmers.iter().copied().collect()) {
        messages.retain(|heartbeat| node.confirmers.contains(&heartbeat.to));
    }
    node.raw.raft.msgs.append(&mut messages);
}

/// Sees each message before the library does. Returns whether it has answered the message.
pub fn intercept(node: &mut Node, message: &Message) -> bool {
    if node.raw.raft.state != StateRole::Leader {
        return false;
    }
    if message.get_msg_type() == MessageType::MsgHeartbeatResponse {
        note_confirmation(node, message);
    }
    if message.get_msg_type() != MessageType::MsgReadIndex || !may_skip_heartbeats(node, message) {
        return false;
    }
    if proves_majority(node, message) {
        answer(node, message, Bytes::new());
        return true;
    }
    // The context marks the answer as provisional, so it must not be empty.
    let poll = &message.entries[0].data;
    if poll.is_empty() || !polls::covers_voters(node, message) {
        return false;
    }
    answer(node, message, poll.clone());
    !polls::wants_heartbeats(message)
}

fn answer(node: &mut Node, question: &Message, poll: Bytes) {
    let raft = &mut node.raw.raft;
    raft.msgs.push(Message {
        msg_type: MessageType::MsgReadIndexResp,
        from: raft.id,
        to: question.from,
        term: raft.term,
        index: raft.raft_log.committed,
        entries: question.entries.clone(),
        context: poll,
        ..Default::default()
    });
    probe_if_behind(node, question.from);
}

/// The read waits for entries whose message may have been lost. The answer to a heartbeat makes the leader send again.
fn probe_if_behind(node: &mut Node, follower: u64) {
    let raft = &mut node.raw.raft;
    let matched = raft.prs().get(follower).map_or(0, |peer| peer.matched);
    if matched < raft.raft_log.committed {
        raft.msgs.push(Message {
            msg_type: MessageType::MsgHeartbeat,
            from: raft.id,
            to: follower,
            term: raft.term,
            commit: matched,
            ..Default::default()
        });
    }
}

fn may_skip_heartbeats(node: &Node, question: &Message) -> bool {
    let raft = &node.raw.raft;
    question.term == 0
        && question.log_term == raft.term
        && question.entries.len() == 1
        && raft.commit_to_current_term()
        && !raft.has_pending_conf()
}

fn proves_majority(node: &Node, question: &Message) -> bool {
    let raft = &node.raw.raft;
    let both = [raft.id, question.from].into_iter().collect();
    raft.prs().has_quorum(&both) || node.trust_any_follower
}

fn note_confirmation(node: &mut Node, response: &Message) {
    let raft = &node.raw.raft;
    if let Some(read) = raft.read_only.pending_read_index.get(&response.context[..]) {
        let mut confirmers = read.acks.clone();
        confirmers.insert(response.from);
        if raft.prs().has_quorum(&confirmers) {
            node.confirmers = confirmers.into_iter().collect();
        }
    }
}
