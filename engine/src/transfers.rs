//! A successor keeps the order to campaign until it can obey.
//!
//! The library drops that order while a committed change of members is not applied, and the leader
//! does not repeat it. Giving it again is safe: the network could have duplicated the message.

use raft::StateRole;
use raft::eraftpb::{Message, MessageType};

use crate::node::Node;

pub struct KeptOrder {
    message: Message,
    ticks_left: usize,
}

pub fn note(node: &mut Node, message: &Message) {
    let raft = &node.raw.raft;
    if message.get_msg_type() == MessageType::MsgTimeoutNow && raft.promotable() {
        // After an election timeout the leader may have chosen another successor.
        let ticks_left = raft.election_timeout() / 2;
        node.kept_order = Some(KeptOrder { message: message.clone(), ticks_left });
    }
}

pub fn tick(node: &mut Node) -> raft::Result<()> {
    let raft = &node.raw.raft;
    let is_open = |order: &KeptOrder| {
        order.ticks_left > 0 && order.message.term == raft.term && raft.state == StateRole::Follower
    };
    node.kept_order = node.kept_order.take().filter(is_open);
    match &mut node.kept_order {
        Some(order) => {
            order.ticks_left -= 1;
            node.raw.step(order.message.clone())
        }
        None => Ok(()),
    }
}
