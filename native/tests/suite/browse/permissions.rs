//! The commands that write or delete, with a login that lacks one permission.

use lab_browse::resend::Resend;

use super::{Browser, lab, resend::preview};

/// `P` begins the names of one row's topics and groups. Only `P-t-*` and `P-g` are restricted.
const SETUP: &str = "
    lab topics create P-t-table -c cleanup.policy=compact
    for topic in P-t-log P-t-full P-t-gone P-old P-dead; do lab topics create $topic; done
    printf 'old\\nnew\\n' | lab produce P-t-table -k eur
    for topic in P-t-log P-t-full; do lab produce $topic --value order; done
    lab produce P-old -k eur --value old --header=__connect.errors.{topic=P-t-table,partition=0,offset=0}
    lab produce P-dead --value order --header=__connect.errors.{topic=P-t-log,partition=0,offset=0}
    printf 'P-dead,0,1\\nP-t-log,0,1\\n' | lab groups restore-offsets P-g --from-file -";

/// Each command's name and text, and a test for its effect.
const COMMANDS: [(&str, &str, &str); 9] = [
    ("supersede", "resend P-old", "[ $(lab consume P-t-table --latest-per-key) != new ]"),
    ("resend", "resend P-dead --if-sent skip", "[ $(lab consume P-t-log -e | grep -c order) = 2 ]"),
    ("import", "produce P-t-log --input json <<< '{\"value\": \"x\"}'", "lab consume P-t-log -e | grep x"),
    ("reset", "groups reset-offsets P-g --to earliest", "lab groups export-offsets P-g | grep ',0$'"),
    ("set", "configs set --topic P-t-log retention.ms=7654321", "lab configs describe --topic P-t-log | grep 7654321"),
    ("alter", "topics alter P-t-log -p 2", "lab topics describe P-t-log --json | grep -E 'partition\": ?1'"),
    ("create", "topics create P-t-new", "lab topics describe P-t-new"),
    ("empty", "topics empty P-t-full", "[ -z \"$(lab consume P-t-full -e)\" ]"),
    ("delete", "topics delete P-t-gone", "! lab topics describe P-t-gone"),
];

const TOPICS: &str = "--topic P-t-";
const LEDGERS: &str = "--group kafka-lab-resend:P-";

/// The resources and the operation that are denied, the commands that must fail, and words that one must print.
const ROWS: [(&str, &str, &str, &str); 13] = [
    (TOPICS, "Read", "resend reset", "needs the Read permission on the topic"),
    (TOPICS, "Write", "resend import", "TOPIC_AUTHORIZATION_FAILED"),
    (TOPICS, "Describe", "resend import empty delete", "may not describe, they are left out"),
    (TOPICS, "DescribeConfigs", "", "may be compacted"),
    (TOPICS, "AlterConfigs", "set", "TOPIC_AUTHORIZATION_FAILED"),
    (TOPICS, "Alter", "alter", "TOPIC_AUTHORIZATION_FAILED"),
    (TOPICS, "Create", "create", "TOPIC_AUTHORIZATION_FAILED"),
    (TOPICS, "Delete", "empty delete", "TOPIC_AUTHORIZATION_FAILED"),
    ("--group P-g", "Read", "reset", "GROUP_AUTHORIZATION_FAILED"),
    ("--group P-g", "Describe", "reset", "GROUP_AUTHORIZATION_FAILED"),
    (LEDGERS, "Read", "", "This run cannot be recorded"),
    (LEDGERS, "Describe", "", "This run cannot be recorded"),
    ("--topic P-dead", "Read", "resend reset", "TOPIC_AUTHORIZATION_FAILED"),
];

#[test]
fn a_missing_permission_never_counts_as_an_answer() {
    let browser = Browser::dev(&[
        "--config=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "--config=allow.everyone.if.no.acl.found=true",
    ]);
    let acls = |options: &str| browser.shell(&format!("kafka-lab tool kafka-acls --bootstrap-server $B {options}"));
    let allow = "--add --allow-principal User:ANONYMOUS";
    acls(&format!("{allow} --operation All --topic '*' --group '*'"));
    // Create or Delete on the cluster would stand for the same on every topic.
    acls(&format!("{allow} --operation Alter --operation ClusterAction --cluster"));

    for (index, (resources, operation, failing, words)) in ROWS.into_iter().enumerate() {
        let name = |text: &str| text.replace("P-", &format!("p{index}-"));
        let run = |script: &str| browser.try_shell(&name(&format!("lab() {{ kafka-lab \"$@\" -b $B; }}\n{script}")));
        let setup = run(SETUP);
        assert!(setup.status.success(), "{setup:?}");

        let denial = format!("--deny-principal User:ANONYMOUS --operation {operation}");
        let scope = name(&format!("{resources} --resource-pattern-type prefixed"));
        acls(&format!("--add {denial} {scope}"));
        lab::until("the denial", || acls(&format!("--list {scope}")).contains("DENY").then_some(()));

        let outputs = COMMANDS.map(|(_, command, _)| run(&format!("lab {command}")));
        // A second run must not repeat the first, and the page must not replace the newer value either.
        run(&format!("lab {}", COMMANDS[1].1));
        let previewed = preview(&browser, &Resend { topic: name("P-old"), ..Resend::default() });
        assert_eq!(previewed.obstacles.len(), 1, "{operation} on {resources}");

        acls(&format!("--remove --force {denial} {scope}"));
        lab::until("the permission", || (!acls(&format!("--list {scope}")).contains("DENY")).then_some(()));
        for ((command, _, effect), output) in COMMANDS.iter().zip(&outputs) {
            let works = *command != "supersede" && !failing.split(' ').any(|it| it == *command);
            let found = (output.status.success(), run(effect).status.success());
            assert_eq!(found, (works, works), "{command} without {operation} on {resources}: {output:?}");
        }
        assert!(outputs.iter().any(|it| lab::stderr(it).contains(words)), "{operation} on {resources}: {outputs:?}");
    }
}
