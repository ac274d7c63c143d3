import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.util.Properties;
import org.apache.kafka.clients.admin.Admin;

/** The Java client; see every_client.py. */
public class Logins {
    public static void main(String[] arguments) throws Exception {
        System.setProperty("log4j2.level", "OFF");
        for (JsonNode it : new ObjectMapper().readTree(new File(arguments[0]))) {
            Properties settings = new Properties();
            it.get("settings").properties().forEach(each -> settings.put(each.getKey(), each.getValue().asText()));
            settings.put("bootstrap.servers", it.get("address").asText());
            settings.put("request.timeout.ms", "20000");
            settings.put("default.api.timeout.ms", "20000");
            String said = "served";
            try (Admin admin = Admin.create(settings)) {
                admin.listTopics().names().get();
            } catch (Exception refused) {
                said = refused.toString();
            }
            System.out.println("java\t" + it.get("name").asText() + "\t" + said);
        }
    }
}
