//! What goes into a node: ticks, messages, proposals, reads, reports.

use std::ffi::c_int;

use bytes::Bytes;
use protobuf::Message as _;
use raft::eraftpb::{ConfChange, ConfChangeV2, Entry, Message, MessageType};
use raft::{Error, SnapshotStatus, StateRole};

use crate::abi::{Sink, Slice};
use crate::error::*;
use crate::guards;
use crate::node::Node;
use crate::polls;
use crate::probes;
use crate::reads;
use crate::transfers;

#[unsafe(no_mangle)]
pub unsafe extern "C" fn qr_tick(node: *mut Node) -> c_int {
    with(unsafe { node.as_mut() }, |node| {
        if node.raw.raft.state != StateRole::Leader && guards::election_must_wait(node) {
            return OK;
        }
        probes::tick(node);
        polls::tick(node);
        node.raw.tick();
        status_of_result(transfers::tick(node))
    })
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn qr_step(node: *mut Node, message: Slice) -> c_int {
    with(unsafe { node.as_mut() }, |node| {
        let bytes = Bytes::copy_from_slice(unsafe { message.bytes() });
        let message = match Message::parse_from_carllerche_bytes(&bytes) {
            Ok(message) => message,
            Err(error) => return status_of(error.into()),
        };
        if !guards::may_step(node, &message) {
            return guards::refuse_message(&message);
        }
        if guards::is_stale_rejection(node, &message) || reads::intercept(node, &message) {
            return OK;
        }
        let Some(message) = polls::filter(node, message) else { return OK };
        transfers::note(node, &message);
        if message.get_msg_type() == MessageType::MsgTimeoutNow && guards::election_must_wait(node)
        {
            return OK; // A tick repeats the order.
        }
        let may_restore = message.get_msg_type() == MessageType::MsgSnapshot;
        let status = status_of_result(probes::step(node, message));
        if may_restore {
            node.note_conf();
        }
        status
    })
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn qr_campaign(node: *mut Node) -> c_int {
    with(unsafe { node.as_mut() }, campaign)
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn qr_campaign_without_pre_vote(node: *mut Node) -> c_int {
    with(unsafe { node.as_mut() }, |node| {
        let pre_vote = std::mem::replace(&mut node.raw.raft.pre_vote, false);
        let status = campaign(node);
        node.raw.raft.pre_vote = pre_vote;
        status
    })
}

fn campaign(node: &mut Node) -> c_int {
    if guards::election_must_wait(node) {
        set_error("a sole voter with unsynced entries cannot campaign yet".into());
        return DROPPED;
    }
    if !node.raw.raft.promotable() {
        wake_voters(node);
        return OK;
    }
    status_of_result(node.raw.campaign())
}

/// The library would let a learner win, and a learner that leads answers reads although the only voter may lead, too.
/// This asks for a vote that nobody gives, because the log seems to be empty. Voters that sleep wake with it, and elect
/// one of themselves.
fn wake_voters(node: &mut Node) {
    let raft = &mut node.raw.raft;
    let members = raft.prs().conf().to_conf_state();
    for to in members.voters.iter().chain(&members.voters_outgoing) {
        let mut message = Message::default();
        message.set_msg_type(MessageType::MsgRequestPreVote);
        message.from = raft.id;
        message.to = *to;
        message.term = raft.term;
        raft.msgs.push(message);
    }
}

/// Appends `count` entries as one batch: one append message per follower instead of `count`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn qr_propose(
    node: *mut Node,
    data: *const Slice,
    ctx: *const Slice,
    count: usize,
    first_index: *mut u64,
    term: *mut u64,
) -> c_int {
    if count == 0 || data.is_null() || first_index.is_null() || term.is_null() {
        return BAD_ARG;
    }
    with(unsafe { node.as_mut() }, |node| {
        let verdict = guards::may_propose(node);
        if verdict != OK {
            return verdict;
        }
        let mut entries = Vec::with_capacity(count);
        for i in 0..count {
            let context = if ctx.is_null() { Slice::EMPTY } else { unsafe { *ctx.add(i) } };
            entries.push(Entry {
                data: Bytes::copy_from_slice(unsafe { (*data.add(i)).bytes() }),
                context: Bytes::copy_from_slice(unsafe { context.bytes() }),
                ..Default::default()
            });
        }
        let raft = &mut node.raw.raft;
        let mut message =
            Message { from: raft.id, msg_type: MessageType::MsgPropose, ..Default::default() };
        message.set_entries(entries.into());
        let status = status_of_result(raft.step(message));
        if status == OK {
            unsafe { *first_index = raft.raft_log.last_index() + 1 - count as u64 };
            unsafe { *term = raft.term };
        }
        status
    })
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn qr_propose_conf_change(
    node: *mut Node,
    conf_change_v2: Slice,
    ctx: Slice,
    index: *mut u64,
    term: *mut u64,
) -> c_int {
    if index.is_null() || term.is_null() {
        return BAD_ARG;
    }
    with(unsafe { node.as_mut() }, |node| {
        let verdict = guards::may_propose(node);
        if verdict != OK {
            return verdict;
        }
        let change = match ConfChangeV2::parse_from_bytes(unsafe { conf_change_v2.bytes() }) {
            Ok(change) => change,
            Err(error) => return status_of(error.into()),
        };
        let verdict = guards::may_change_conf(node, &change);
        if verdict != OK {
            return verdict;
        }
        let context = unsafe { ctx.bytes() }.to_vec();
        let status = status_of_result(node.raw.propose_conf_change(context, change));
        if status == OK {
            unsafe { *index = node.raw.raft.raft_log.last_index() };
            unsafe { *term = node.raw.raft.term };
        }
        status
    })
}

/// For each committed configuration entry, before `qr_advance_apply_to` reaches it: the engine
/// leaves a joint configuration inside that call.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn qr_apply_conf_change(
    node: *mut Node,
    entry_type: u32,
    entry_data: Slice,
    conf_state: Sink,
) -> c_int {
    with(unsafe { node.as_mut() }, |node| {
        let data = unsafe { entry_data.bytes() };
        let applied = match entry_type {
            1 => ConfChange::parse_from_bytes(data)
                .map_err(Error::from)
                .and_then(|change| node.raw.apply_conf_change(&change)),
            2 => ConfChangeV2::parse_from_bytes(data)
                .map_err(Error::from)
                .and_then(|change| node.raw.apply_conf_change(&change)),
            _ => return BAD_ARG,
        };
        node.note_conf();
        guards::step_down_if_unseated(node);
        match applied.and_then(|state| state.write_to_bytes().map_err(Error::from)) {
            Ok(bytes) => {
                unsafe { conf_state.put(&bytes) };
                OK
            }
            Err(error) => status_of(error),
        }
    })
}

/// The engine drops a read silently when it cannot be served; two of the reasons are told here.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn qr_read_index(node: *mut Node, ctx: Slice) -> c_int {
    with(unsafe { node.as_mut() }, |node| {
        let raft = &node.raw.raft;
        if raft.leader_id == 0 {
            return NOT_LEADER;
        }
        if raft.state == StateRole::Leader && !raft.commit_to_current_term() {
            set_error("nothing is committed in this term yet".into());
            return DROPPED;
        }
        reads::ask(node, unsafe { ctx.bytes() }.to_vec());
        OK
    })
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn qr_transfer_leader(node: *mut Node, to: u64) -> c_int {
    with(unsafe { node.as_mut() }, |node| {
        if node.raw.raft.state != StateRole::Leader {
            return NOT_LEADER;
        }
        node.raw.transfer_leader(to);
        if node.raw.raft.lead_transferee == Some(to) {
            OK
        } else {
            set_error(format!("replica {to} cannot take leadership"));
            DROPPED
        }
    })
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn qr_report_unreachable(node: *mut Node, id: u64) -> c_int {
    with(unsafe { node.as_mut() }, |node| {
        node.raw.report_unreachable(id);
        OK
    })
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn qr_report_snapshot(node: *mut Node, id: u64, failed: c_int) -> c_int {
    with(unsafe { node.as_mut() }, |node| {
        let status = if failed != 0 { SnapshotStatus::Failure } else { SnapshotStatus::Finish };
        node.raw.report_snapshot(id, status);
        OK
    })
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn qr_ping(node: *mut Node) -> c_int {
    with(unsafe { node.as_mut() }, |node| {
        node.resumed.clear();
        node.raw.ping();
        OK
    })
}

/// The leader of `term` has told somebody that its entry at `index` is committed. Has no effect unless
/// this log has that entry.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn qr_learn_commit(node: *mut Node, index: u64, term: u64) -> c_int {
    with(unsafe { node.as_mut() }, |node| {
        let raft = &mut node.raw.raft;
        if raft.state != StateRole::Leader {
            raft.raft_log.maybe_commit(index, term);
        }
        OK
    })
}

/// The process of the leader is known to be gone. Without this, a follower refuses votes until an
/// election timeout has passed since it heard the leader.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn qr_forget_leader(node: *mut Node) -> c_int {
    with(unsafe { node.as_mut() }, |node| {
        let raft = &mut node.raw.raft;
        if raft.state == StateRole::Follower && raft.leader_id != 0 {
            let term = raft.term;
            raft.become_follower(term, 0);
        }
        OK
    })
}
