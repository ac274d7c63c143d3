import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.security.kerberos.KerberosName;
import org.apache.kafka.common.security.kerberos.KerberosShortNamer;

/**
 * Generates rules and principals, and prints Apache Kafka's result for each:
 * java -cp "$HOME/.cache/headwater/kafka-4.4.0/libs/*" KerberosRules.java >kerberos_rules.txt
 */
public class KerberosRules {
    static final Random RANDOM = new Random(7);

    static String pick(String... choices) {
        return choices[RANDOM.nextInt(choices.length)];
    }

    static String rule() {
        if (RANDOM.nextInt(5) == 0) return "DEFAULT";
        if (RANDOM.nextInt(30) == 0) return pick("default", "DEFAULT/L", "RULE:[1:$1/L", "RULE:[1:$1]/l", "RULE:[1:$1]((a|b))", "RULE:[1:$1]/L/g");
        return "RULE:" + pick("[1:$1]", "[1:$1]", "[1:$1@$0]", "[2:$1]", "[2:$1@$0]", "[2:$1/$2]", "[2:$2-$1]", "[1:x$01y]", "[3:$1]")
            + pick("", "", "", "", "(.*)", "(.*@OTHER.ORG)", "(App\\..*)", "(alice|kafka)", "(\\w+)", "(^.*@EXAMPLE\\.COM$)", "()")
            + pick("", "s/@.*//", "s/@.*//", "s/a/_/", "s/a/_/g", "s/.*/fixed/", "s/.*/twice/g", "s/App\\.(.*)/$1/g", "s/(.)(.)/$2$10/", "s/\\W/\\$/g")
            + pick("", "", "/", "/L", "/U", "L");
    }

    static String result(List<String> rules, String principal) {
        KerberosShortNamer namer;
        try {
            namer = KerberosShortNamer.fromUnparsedRules("EXAMPLE.COM", rules);
        } catch (IllegalArgumentException invalid) {
            return "invalid";
        }
        try {
            return "=" + namer.shortName(KerberosName.parse(principal));
        } catch (IOException | IllegalArgumentException rejected) {
            return "rejected";
        }
    }

    public static void main(String[] arguments) {
        for (int line = 0; line < 400; line++) {
            List<String> rules = new ArrayList<>();
            for (int left = 1 + RANDOM.nextInt(4); left > 0; left--) rules.add(rule());

            String principal = pick("alice", "alice", "Barbara", "App.orders", "kafka/a.example.com", "App.Bank/host", "kafka/b", "a/b/c", "a\\@b")
                + pick("@EXAMPLE.COM", "@EXAMPLE.COM", "@OTHER.ORG", "@example.com");
            System.out.println(String.join(",", rules) + "\t" + principal + "\t" + result(rules, principal));
        }
    }
}
