// Prints generated cases with the result of Apache Kafka's StickyTaskAssignor, for the lab's assignor to match:
//
//     java -cp "$PEER_DIR/libs/*" StickyCases.java 400 > sticky.txt
//
// A case is STANDBYS | SUBTOPOLOGIES | MEMBER | MEMBER ..., and each subtopology is its task count, with `s` if it is
// stateful. A member is PROCESS; ACTIVE; STANDBY; REPORTED OFFSETS; NEW ACTIVE; NEW STANDBY. Members and processes are
// named by single digits from 0, so that Kafka's hash maps visit them in sorted order.

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.Optional;
import org.apache.kafka.coordinator.group.api.streams.assignor.MemberAssignment;
import org.apache.kafka.coordinator.group.api.streams.assignor.TopologyDescriber;
import org.apache.kafka.coordinator.group.streams.assignor.AssignmentConfigsImpl;
import org.apache.kafka.coordinator.group.streams.assignor.GroupSpecImpl;
import org.apache.kafka.coordinator.group.streams.assignor.MemberMetadataAndStateImpl;
import org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor;

public class StickyCases {
    record Topology(List<Integer> counts, List<Boolean> stateful) implements TopologyDescriber {
        @Override
        public List<String> subtopologies() {
            return List.of("0", "1", "2").subList(0, counts.size());
        }

        @Override
        public int maxNumInputPartitions(String id) {
            return counts.get(Integer.parseInt(id));
        }

        @Override
        public boolean isStateful(String id) {
            return stateful.get(Integer.parseInt(id));
        }
    }

    public static void main(String[] args) {
        Random random = new Random(1071);
        for (int remaining = Integer.parseInt(args[0]); remaining > 0; remaining -= 4) {
            Topology topology = new Topology(new ArrayList<>(), new ArrayList<>());
            for (int count = 1 + random.nextInt(3); count > 0; count--) {
                topology.counts().add(1 + random.nextInt(6));
                topology.stateful().add(random.nextInt(3) > 0);
            }
            // Four rebalances of one group. Each starts from the last result, without the members that have left.
            List<MemberAssignment> previous = new ArrayList<>();
            for (int round = 0; round < 4; round++) {
                previous.removeIf(member -> random.nextInt(4) == 0);
                for (int joining = random.nextInt(4); (joining > 0 || previous.isEmpty()) && previous.size() < 8; joining--) {
                    previous.add(random.nextInt(previous.size() + 1), new MemberAssignment(Map.of(), Map.of()));
                }
                previous = rebalance(random, topology, previous);
            }
        }
    }

    static List<MemberAssignment> rebalance(Random random, Topology topology, List<MemberAssignment> previous) {
        int standbys = random.nextInt(3);
        int processes = 1 + random.nextInt(previous.size());
        Map<String, MemberMetadataAndStateImpl> members = new TreeMap<>();
        for (int at = 0; at < previous.size(); at++) {
            Map<String, Map<Integer, Long>> offsets = new TreeMap<>();
            for (int count = random.nextInt(3); count > 0; count--) {
                String id = String.valueOf(random.nextInt(topology.counts().size()));
                offsets.computeIfAbsent(id, key -> new TreeMap<>()).put(random.nextInt(6), (long) random.nextInt(3));
            }
            String process = String.valueOf(at < processes ? at : random.nextInt(processes));
            MemberAssignment had = previous.get(at);
            members.put(String.valueOf(at), new MemberMetadataAndStateImpl(Optional.empty(), Optional.empty(), process,
                Map.of(), had.activeTasks(), had.standbyTasks(), Map.of(), offsets, Map.of()));
        }
        GroupSpecImpl group = new GroupSpecImpl(new HashMap<>(members), new AssignmentConfigsImpl(standbys, List.of()));
        Map<String, MemberAssignment> result = new TreeMap<>(new StickyTaskAssignor().assign(group, topology).members());

        StringJoiner counts = new StringJoiner(" ");
        topology.subtopologies().forEach(id -> counts.add(topology.maxNumInputPartitions(id) + (topology.isStateful(id) ? "s" : "")));
        StringJoiner line = new StringJoiner("|").add(String.valueOf(standbys)).add(counts.toString());
        members.forEach((id, member) -> {
            StringJoiner offsets = new StringJoiner(" ");
            member.taskOffsets().forEach((subtopology, sums) ->
                sums.forEach((partition, sum) -> offsets.add(subtopology + "_" + partition + "=" + sum)));
            line.add(String.join(";", member.processId(), text(member.activeTasks()), text(member.standbyTasks()),
                offsets.toString(), text(result.get(id).activeTasks()), text(result.get(id).standbyTasks())));
        });
        System.out.println(line);
        return new ArrayList<>(result.values());
    }

    static String text(Map<String, Set<Integer>> tasks) {
        Set<String> names = new TreeSet<>();
        tasks.forEach((subtopology, partitions) -> partitions.forEach(partition -> names.add(subtopology + "_" + partition)));
        return String.join(" ", names);
    }
}
