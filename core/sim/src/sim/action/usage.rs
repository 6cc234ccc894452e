//! The list of actions, for the console's `help`, the reference and error messages.

/// The forms of each action. ` · ` separates those on one line, and `: ` begins a remark.
pub const ACTION_HELP: &str = "\
kill ID · stop ID · start ID · pause ID · resume ID · power-loss ID · lose-rack RACK · slow-disk ID MS · disk-full ID · disk-free ID
flush ID: write its page cache to disk · disk-fail ID: the broker halts · disk-replace ID: it gets an empty disk, which its next start refills
disk-fail|disk-repair|disk-replace|disk-full|disk-free ID DIRECTORY · move-replica ID TOPIC-N DIRECTORY: in a scenario with disks
remote-storage cut|fail|lose-responses|heal · remote-storage slow MS: in a scenario with remote-storage
cut A B [--one-way] · slow A B MS · reset A B · heal [A B]
add-broker [RACK] · add-consumer [ID] · another-consumer LIKE_ID · remove-consumer ID
new-controller · add-controller ID · remove-controller ID · format-controller ID: in a scenario with kraft.version=1
consumer ID seek TOPIC-N OFFSET · consumer ID pause TOPIC-N · consumer ID resume TOPIC-N · consumer ID processing MS
producer ID send TOPIC [key=K] [value=V] [partition=N] [size=BYTES] [count=N] [header.NAME=V] · producer ID clock MS
producer ID init|begin|commit|abort: with transaction=manual · hold-markers ID [TOPIC or TOPIC-N]... · release-markers ID
produce TOPIC [KEY] VALUE · produce TOPIC [key=K] [partition=N] [producer=ID] value=V
produce also takes a table, a queue or an application that serves requests in place of TOPIC
load TOPIC RECORDS_PER_SECOND · load ID TOPIC RECORDS_PER_SECOND BYTES KEYS
topics create NAME [PARTITIONS] [REPLICATION_FACTOR] · create-topic NAME PARTITIONS REPLICATION_FACTOR [KEY=VALUE]...
admin grow TOPIC PARTITIONS · admin config TOPIC KEY VALUE · admin delete-topic TOPIC · admin delete-records TOPIC-N OFFSET
admin reassign TOPIC-N BROKER,BROKER · admin elect TOPIC-N · admin group-config GROUP KEY VALUE
configure ID KEY VALUE: change a client's setting for its next start, as in: configure T1 on-error skip
restart-producer ID: close it and start it with its new settings · producer ID close TIMEOUT_MS
type LINE: run one of Kafka's tools, or give a line to the one that is running";

/// Returns the advice that follows an error in the action `verb`, such as `; write kill ID`. It is empty for a verb that
/// is not listed, and for those whose errors name their forms.
pub(super) fn advice(verb: &str) -> String {
    if ["consumer", "producer", "admin", "remote-storage"].contains(&verb) {
        return String::new();
    }

    let mut forms = Vec::new();
    for entry in ACTION_HELP.lines().flat_map(|line| line.split(" · ")) {
        let form = entry.split(": ").next().unwrap_or_default();
        let (verbs, arguments) = form.split_once(' ').unwrap_or((form, ""));
        if verbs.split('|').any(|known| known == verb) && !arguments.starts_with("also ") {
            forms.push(format!("{verb} {arguments}").trim_end().to_owned());
        }
    }
    if forms.is_empty() { String::new() } else { format!("; write {}", forms.join(", or ")) }
}
