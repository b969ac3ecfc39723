//! A read at a follower in one round trip, where that follower and its leader are no majority.
//!
//! The leader would have to ask the others before it answers. So the follower polls them itself, while
//! its question is on the way:
//!
//! ```text
//! follower ── question, with the voters that it knows ──► leader ── provisional answer ──► follower
//! follower ── "are you in my term?" ──► each other voter ── "yes" ──► follower
//! ```
//!
//! The answer counts once the two, and those that said yes, are a majority of these voters. Each of them
//! was in the leader's term after the read began, which is all that a heartbeat would have shown.
//!
//! A leader that knows other voters, or runs an earlier release, sends its heartbeats as usual. So does
//! any leader while polls stall, because the follower may reach no other voter.
//!
//! Polls travel as `MsgCheckQuorum`, which the library never sends and earlier releases drop.

use std::collections::VecDeque;

use bytes::Bytes;
use raft::eraftpb::{Message, MessageType};

use crate::node::Node;

const OPEN_MAX: usize = 64;
/// The host repeats a question after more ticks than these.
const STALLED_TICKS: u32 = 2;
/// The values of `index` in a `MsgCheckQuorum`.
const REQUEST: u64 = 0;
const CONFIRMATION: u64 = 1;

#[derive(Default)]
pub struct Polls {
    /// The oldest first.
    open: VecDeque<Poll>,
    /// The ticks with an open poll since one last succeeded.
    ticks: u32,
}

struct Poll {
    context: Bytes,
    term: u64,
    /// The polled voters that have not confirmed, and how many of them still must.
    silent: Vec<u64>,
    needed: usize,
    answer: Option<Message>,
}

pub fn tick(node: &mut Node) {
    node.polls.ticks = node.polls.ticks.saturating_add(!node.polls.open.is_empty() as u32);
}

/// At a follower: polls the other voters if that can save a round trip, and marks the question.
pub fn begin(node: &mut Node, question: &mut Message) {
    let raft = &node.raw.raft;
    let (id, term) = (raft.id, raft.term);
    if node.joint || raft.prs().has_quorum(&[id, question.to].into_iter().collect()) {
        return;
    }
    let voters = list_voters(node);
    if !voters.contains(&id) || !voters.contains(&question.to) {
        return;
    }
    question.context = encode(&voters);
    question.reject = node.polls.ticks >= STALLED_TICKS;
    let context = question.entries[0].data.clone();
    let needed = voters.len() / 2 + 1 - 2;
    let silent: Vec<u64> =
        voters.into_iter().filter(|&voter| voter != id && voter != question.to).collect();
    for &voter in &silent {
        send(node, voter, REQUEST, &context);
    }
    if node.polls.open.len() == OPEN_MAX {
        node.polls.open.pop_front();
    }
    node.polls.open.push_back(Poll { context, term, silent, needed, answer: None });
}

/// At the leader: whether the follower polls exactly the voters that a heartbeat would have to reach.
pub fn covers_voters(node: &Node, question: &Message) -> bool {
    !question.context.is_empty() && !node.joint && question.context == encode(&list_voters(node))
}

pub fn wants_heartbeats(question: &Message) -> bool {
    question.reject
}

/// Takes the messages of polls, in any role. Returns the message that the library should get now.
pub fn filter(node: &mut Node, message: Message) -> Option<Message> {
    let is_provisional =
        message.get_msg_type() == MessageType::MsgReadIndexResp && !message.context.is_empty();
    if !is_provisional
        && (message.get_msg_type() != MessageType::MsgCheckQuorum || message.context.is_empty())
    {
        return Some(message);
    }
    if message.term != node.raw.raft.term {
        return None;
    }
    if !is_provisional && message.index == REQUEST {
        send(node, message.from, CONFIRMATION, &message.context);
        return None;
    }
    count(&mut node.polls, message, is_provisional)
}

/// Returns the leader's answer, if this message completes its poll.
fn count(polls: &mut Polls, message: Message, is_answer: bool) -> Option<Message> {
    let at = polls
        .open
        .iter()
        .position(|poll| poll.context == message.context && poll.term == message.term)?;
    let poll = &mut polls.open[at];
    if is_answer {
        poll.answer = Some(message);
    } else {
        let voter = poll.silent.iter().position(|&voter| voter == message.from)?;
        poll.silent.swap_remove(voter);
        poll.needed = poll.needed.saturating_sub(1);
    }
    if poll.needed > 0 {
        return None;
    }
    let answer = poll.answer.take()?;
    polls.open.drain(..=at); // The host serves earlier reads with this answer, too.
    polls.ticks = 0;
    Some(answer)
}

fn send(node: &mut Node, to: u64, kind: u64, context: &Bytes) {
    let raft = &mut node.raw.raft;
    raft.msgs.push(Message {
        msg_type: MessageType::MsgCheckQuorum,
        from: raft.id,
        to,
        term: raft.term,
        index: kind,
        context: context.clone(),
        ..Default::default()
    });
}

fn list_voters(node: &Node) -> Vec<u64> {
    let mut voters = node.raw.raft.prs().conf().to_conf_state().voters;
    voters.sort_unstable();
    voters
}

fn encode(voters: &[u64]) -> Bytes {
    voters.iter().flat_map(|voter| voter.to_be_bytes()).collect()
}
