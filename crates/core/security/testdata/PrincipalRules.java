import java.util.Random;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/**
 * Invents rules and names, and writes what Apache Kafka makes of them:
 * java -cp "$HOME/.cache/headwater/kafka-4.4.0/libs/*" PrincipalRules.java >principal_rules.txt
 */
public class PrincipalRules {
    static final String[] PATTERNS = {
        "^CN=(.*?),OU=ServiceUsers.*$", "^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$", "^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$",
        ".*", "(.*)", "CN=(.*?),OU=(.*?)", "CN=([^,]+)(,.*)?", "^CN=(\\\\w+).*", "(CN|OU)=(.*)", "", "CN=alice", "(?i)cn=(.*)", "[^/]*", "a\\/b",
        "^(?<all>.*)$", "(.)(.)(.)(.)(.)(.)(.)(.)(.)(.)(.*)",
    };
    static final String[] REPLACEMENTS = {"$1", "$1@$2", "$1@$9", "x", "", "$0", "$12", "$11$10", "\\\\$1", "$1 $3 $9", "user-$1", "a\\/b", "ü"};
    static final String[] ENDS = {"", "L", "U", "", "L", "U", "", "", "", "", "", "", "Lx", "l"};
    static final String[] SEPARATORS = {",", ", ", " , ", ",", ",", ",", ",", " "};
    static final String[] NAMES = {
        "CN=alice,OU=ServiceUsers,O=Example,L=Wien,ST=Wien,C=AT", "CN=Bob,OU=Admins", "CN=alice", "OU=nobody", "", "a/b", "CN=a.B-c,DC=x",
        "CN=\\#lead\\,er,O=Übung", "cn=x",
    };

    static String said(String rules, String name) {
        SslPrincipalMapper mapper;
        try { mapper = SslPrincipalMapper.fromRules(rules); } catch (RuntimeException e) { return "invalid"; }
        try { return "=" + mapper.getName(name); } catch (java.io.IOException e) { return "no rule"; }
    }

    public static void main(String[] args) {
        Random random = new Random(7);
        for (int written = 0; written < 700;) {
            StringBuilder rules = new StringBuilder();
            for (int i = random.nextInt(3); i >= 0; i--) {
                if (random.nextInt(5) == 0) rules.append("DEFAULT");
                else rules.append("RULE:").append(PATTERNS[random.nextInt(PATTERNS.length)]).append('/')
                    .append(REPLACEMENTS[random.nextInt(REPLACEMENTS.length)]).append('/').append(ENDS[random.nextInt(ENDS.length)]);
                if (i > 0) rules.append(SEPARATORS[random.nextInt(SEPARATORS.length)]);
            }
            String name = NAMES[random.nextInt(NAMES.length)];
            // A replacement that names a group which is not there fails when it is used, and ours when it is read.
            try { for (String any : NAMES) said(rules.toString(), any); } catch (RuntimeException e) { continue; }
            System.out.println(rules + "\t" + name + "\t" + said(rules.toString(), name));
            written++;
        }
    }
}
