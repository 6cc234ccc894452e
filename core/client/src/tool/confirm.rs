//! The yes-or-no questions that a tool asks before it sends any request, as `kafka-acls --remove` does.

use lab_runtime::machine::{Ctx, Output};

use super::{END_OF_INPUT, Tool, Work, cluster::failed};

/// The longest answer that is read, in bytes.
const LINE_BYTES_MAX: usize = 80;

/// A tool's questions, and the part of the next answer that has arrived on standard input.
#[derive(Clone, Debug, Default)]
pub(super) struct Confirmation {
    pub questions: Vec<String>,
    line: Vec<u8>,
}

impl Tool {
    /// Whether the tool is waiting for the answer to a question.
    pub(super) fn is_confirming(&self) -> bool {
        self.runs() && self.flags.answers.len() < self.confirmation.questions.len()
    }

    /// Prints the next question, or runs the tool once every question has been answered.
    pub(super) fn ask_or_run(&mut self, ctx: &mut Ctx<'_>) {
        let Work::Asks(cache) = &mut self.work else { return };
        if let Some(question) = self.confirmation.questions.get(self.flags.answers.len()) {
            self.out.push_str(question);
        } else {
            cache.restart_timeout(ctx.ms());
            self.resume(ctx);
        }
    }

    /// Takes `line` as the answer to the current question. As in Kafka, only `y` confirms.
    pub(super) fn answer(&mut self, ctx: &mut Ctx<'_>, line: &str) {
        if line != END_OF_INPUT {
            self.flags.answers.push(line.trim().eq_ignore_ascii_case("y"));
            self.ask_or_run(ctx);
        } else if let Err(why) = failed::<()>("The input ended without an answer. Use --force to skip the question.") {
            self.fail(why);
            ctx.out.push(Output::Exit);
        }
    }

    /// Reads answers from standard input. An empty slice signals the end of input.
    pub(super) fn read_answers(&mut self, ctx: &mut Ctx<'_>, bytes: &[u8]) {
        let is_unterminated = bytes.is_empty() && !self.confirmation.line.is_empty();
        for &byte in if is_unterminated { b"\n" } else { bytes } {
            if byte == b'\n' && self.is_confirming() {
                let line = std::mem::take(&mut self.confirmation.line);
                self.answer(ctx, &String::from_utf8_lossy(&line));
            } else if self.confirmation.line.len() < LINE_BYTES_MAX {
                self.confirmation.line.push(byte);
            }
        }
        if bytes.is_empty() && self.is_confirming() {
            self.answer(ctx, END_OF_INPUT);
        }
    }
}
