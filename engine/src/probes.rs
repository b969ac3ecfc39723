//! A large entry is not sent again with every heartbeat.
//!
//! While a leader probes a member, the library repeats the append for each answer to a heartbeat.
//! Copying a large entry takes longer than a heartbeat, so the leader would never catch up.
//!
//! It also sends one append beyond a full window for each such answer. Every read may cause a
//! heartbeat, so only one answer of a member in each tick ends its pause.

use raft::ProgressState;
use raft::eraftpb::{Message, MessageType};

use crate::node::Node;

const SMALL_BYTES_MAX: usize = 2 << 20;
const PAUSE_TICKS_MIN: usize = 20;
const BYTES_PER_TICK: usize = 1 << 20;

/// An append with a large entry that is probably still on its way.
pub struct LargeProbe {
    to: u64,
    term: u64,
    index: u64,
    ticks_left: usize,
}

pub fn tick(node: &mut Node) {
    node.resumed.clear();
    node.large_probes.retain_mut(|probe| {
        probe.ticks_left -= 1;
        probe.ticks_left > 0
    });
}

pub fn step(node: &mut Node, message: Message) -> raft::Result<()> {
    let from = message.from;
    if would_repeat(node, &message) || resumes_again(node, &message) {
        let state = node.raw.raft.prs().get(from).map_or(ProgressState::Probe, |m| m.state);
        // The library sends no entries to a member in this state, and counts its answer as usual.
        set_paused_state(node, from, ProgressState::Snapshot);
        let stepped = node.raw.step(message);
        set_paused_state(node, from, state);
        return stepped;
    }
    let queued = node.raw.raft.msgs.len();
    let stepped = node.raw.step(message);
    for sent in node.raw.raft.msgs.iter().skip(queued) {
        if let Some(entry) = sent.entries.first().filter(|e| e.data.len() > SMALL_BYTES_MAX) {
            node.large_probes.retain(|probe| probe.to != sent.to);
            node.large_probes.push(LargeProbe {
                to: sent.to,
                term: sent.term,
                index: entry.index,
                ticks_left: PAUSE_TICKS_MIN + entry.data.len() / BYTES_PER_TICK,
            });
        }
    }
    stepped
}

fn resumes_again(node: &mut Node, message: &Message) -> bool {
    let raft = &node.raw.raft;
    let resumes = message.get_msg_type() == MessageType::MsgHeartbeatResponse
        && message.term == raft.term
        && raft.prs().get(message.from).is_some_and(|member| member.is_paused());
    let again = resumes && node.resumed.contains(&message.from);
    if resumes && !again {
        node.resumed.push(message.from);
    }
    again
}

fn would_repeat(node: &Node, message: &Message) -> bool {
    let raft = &node.raw.raft;
    let is_next = |probe: &LargeProbe| {
        let member = raft.prs().get(probe.to);
        member.is_some_and(|m| m.state == ProgressState::Probe && m.next_idx == probe.index)
    };
    message.get_msg_type() == MessageType::MsgHeartbeatResponse
        && message.term == raft.term
        && node
            .large_probes
            .iter()
            .any(|p| p.to == message.from && p.term == raft.term && is_next(p))
}

fn set_paused_state(node: &mut Node, member: u64, state: ProgressState) {
    if let Some(progress) = node.raw.raft.mut_prs().get_mut(member) {
        progress.state = state;
        progress.paused = state == ProgressState::Probe;
    }
}
