//! The program that `cargo xtask` starts for a task that has no crate of its own.

fn main() -> std::process::ExitCode {
    xtask::main(xtask::tasks::run)
}
