import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Prints what RE2/J and java.util.regex make of some chosen patterns and of COUNT generated ones:
 * {@code java -cp re2j-1.8.jar Verdicts.java 400 >verdicts.txt}, with the jar from Kafka's libs.
 *
 * <p>The first line holds the texts. Each other line holds RE2/J's verdict, Java's and the
 * pattern. A verdict is "-" for an invalid pattern, or else a hexadecimal number with a bit for each text that matches.
 */
public class Verdicts {
    private static final String[] TEXTS =
        "a b c A z 1 2 - . _ aa ab ba aB a1 a- a. a_ -a 11 aaa a-b a.b & [ ] { } : ^ , a{ a{2} a{,2} a] orders.eu-1".split(" ");
    private static final String[] CHOSEN = ("orders[\\w-.]+ [\\w-.]+ [\\d-a] [a-\\d] a{ a{+ a{,2} a{02} a{2}{3} {2} a{1001} [[] [a[b]] "
        + "[a&&b] [a-z&&[^b]] [+--] [a--] []a] [^]a] a++ a** a*?+ (?x)a (?i)a(?-i)b ((?i)a)b (?i)[^a] (?P<n>a) (?<n>a)(?<n>b) "
        + "[[:alpha:]] [[:^digit:]] \\p{Alnum}+ \\pL \\Qa.\\E* [\\Qa-c\\E] \\141 \\0141 \\x61 \\u0061 \\<a \\b{2}a a\\Z (?!b).").split(" ");
    private static final String[] TOKENS = ("a a a b c A z 1 2 - - . . _ , : & ^ $ * * + + ? ? | | ( ) { } [ ] {2} {1,2} {0} {2,} {,2} "
        + "{2,1} {01} \\w \\W \\d \\D \\s \\S \\b \\B \\A \\z \\Z \\G \\. \\- \\_ \\[ \\] \\Q \\E \\x61 \\x{2d} \\x6 \\141 \\0141 \\55 "
        + "\\u0061 \\h \\V \\v \\e \\c! \\y \\< \\x{d800} \\p{Lower} \\P{Alpha} (?i) (?i) (?-i) (?s) (?m) (?U) (?x) (?) (?-) \\").split(" ");
    private static final String[] CLASS_TOKENS = ("a b c z A Z 1 9 - - - . _ ^ & && && [ ] : a-c a-z A-Z 0-9 \\w \\W \\d \\D \\S \\- \\] "
        + "\\b \\v \\x61 \\Q \\E [:alpha:] [:^lower:] [:punct:] [:x:] [^a] [a-c] \\p{Upper} \\p{Punct}").split(" ");
    private static final String[] GROUPS = {"(", "(", "(?:", "(?i:", "(?-i:", "(?<n>", "(?P<m>", "(?<_1>"};
    private static final Random RANDOM = new Random(1);

    public static void main(String[] args) {
        List<String> patterns = new ArrayList<>(List.of(CHOSEN));
        for (int i = Integer.parseInt(args[0]); i > 0; i--) {
            patterns.add(sequence(2));
        }
        StringBuilder out = new StringBuilder(String.join(" ", TEXTS));
        for (String pattern : patterns) {
            String re2 = verdict(pattern, it -> com.google.re2j.Pattern.compile(it)::matches);
            String jdk = verdict(pattern, it -> java.util.regex.Pattern.compile(it).asMatchPredicate());
            out.append('\n').append(String.join(" ", re2, jdk, pattern));
        }
        System.out.println(out);
    }

    private static String sequence(int depth) {
        StringBuilder pattern = new StringBuilder();
        for (int i = RANDOM.nextInt(depth + 2); i >= 0; i--) {
            int kind = RANDOM.nextInt(10);
            if (kind < 2) {
                pattern.append(RANDOM.nextInt(4) == 0 ? "[^" : "[");
                for (int j = RANDOM.nextInt(5); j >= 0; j--) {
                    pattern.append(pick(CLASS_TOKENS));
                }
                pattern.append(']');
            } else if (kind == 2 && depth > 0) {
                pattern.append(pick(GROUPS)).append(sequence(depth - 1)).append(')');
            } else {
                pattern.append(pick(TOKENS));
            }
        }
        return pattern.toString();
    }

    private static String pick(String[] all) {
        return all[RANDOM.nextInt(all.length)];
    }

    private static String verdict(String pattern, Function<String, Predicate<String>> compile) {
        try {
            Predicate<String> matches = compile.apply(pattern);
            long bits = 0;
            for (int i = 0; i < TEXTS.length; i++) {
                bits |= matches.test(TEXTS[i]) ? 1L << i : 0;
            }
            return Long.toHexString(bits);
        } catch (RuntimeException invalid) {
            return "-";
        }
    }
}
