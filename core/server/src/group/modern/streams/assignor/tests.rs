//! Compares the assignor with Kafka's on the cases that `core/testdata/task_assignor/StickyCases.java` generates.

use lab_common::sorted::SortedMap;

use super::*;

const CASES: &str = include_str!("../../../../../../testdata/task_assignor/sticky.txt");

fn task(text: &str) -> TaskId {
    let (subtopology, partition) = text.split_once('_').unwrap();
    TaskId { subtopology: subtopology.into(), partition: partition.parse().unwrap() }
}

fn units(active: &str, standby: &str) -> Units {
    let lists = [(Role::Active, active), (Role::Standby, standby)].into_iter();
    lists.flat_map(|(role, list)| list.split_whitespace().map(move |id| Unit::Task(role, task(id)))).collect()
}

#[test]
fn the_sticky_task_assignor_gives_kafkas_result() {
    assert!(CASES.lines().count() >= 400);
    for case in CASES.lines() {
        let parts: Vec<&str> = case.split('|').collect();
        let subtopologies: Vec<TaskCount> = (parts[1].split(' ').enumerate())
            .map(|(id, text)| TaskCount {
                subtopology: id.to_string(),
                count: text.trim_end_matches('s').parse().unwrap(),
                is_stateful: text.ends_with('s'),
            })
            .collect();
        let members: Vec<Vec<&str>> = parts[2..].iter().map(|member| member.split(';').collect()).collect();
        let offset = |text: &str| text.split_once('=').map(|(id, sum)| (task(id), sum.parse().unwrap()));
        let states: Vec<(Owned, SortedMap<TaskId, i64>)> = (members.iter())
            .map(|it| {
                (units(it[1], it[2]).into_iter().zip(0..).collect(), it[3].split(' ').filter_map(offset).collect())
            })
            .collect();
        let threads: Vec<Thread> = (members.iter().zip(&states))
            .map(|(it, (assigned, offsets))| Thread { process: it[0], assigned, offsets: Some(offsets) })
            .collect();
        let expected: Vec<Units> = members.iter().map(|it| units(it[4], it[5])).collect();
        assert_eq!(assign(&threads, &subtopologies, parts[0].parse().unwrap()), expected, "{case}");
    }
}
