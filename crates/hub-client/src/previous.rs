//! The rule of `hub_streams.proto` that an empty message stands for the previous one. Pure.

/// The last message with content in one direction of a stream. The sender and the receiver each keep one.
#[derive(Debug, Default)]
pub struct Previous<M>(M);

impl<M: Clone + Default + PartialEq> Previous<M> {
    /// Returns what to send for a message. Only the first message of a stream may be empty itself.
    pub fn shorten(&mut self, message: M) -> M {
        if message == self.0 {
            return M::default();
        }

        self.0.clone_from(&message);
        message
    }

    /// Returns the message that a received one stands for.
    pub fn restore(&mut self, received: M) -> M {
        if received != M::default() {
            self.0 = received;
        }
        self.0.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_changes_are_sent_and_every_message_arrives() {
        let messages = ["", "a", "a", "a", "b", "a", "a"];
        let mut of_sender = Previous::default();
        let mut of_receiver = Previous::default();

        let sent = messages.map(|message| of_sender.shorten(message));

        assert_eq!(sent, ["", "a", "", "", "b", "a", ""]);
        assert_eq!(sent.map(|message| of_receiver.restore(message)), messages);
    }
}
