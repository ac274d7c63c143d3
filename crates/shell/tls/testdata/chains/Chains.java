import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/** Prints for each chain whether Java accepts it from a server and from a client. The last certificate of a case is the trusted one. */
public class Chains {
    public static void main(String[] args) throws Exception {
        for (String part : Files.readString(Path.of(args[0])).split("case: ")) {
            if (part.isEmpty()) continue;
            byte[] pem = part.substring(part.indexOf('\n') + 1).getBytes();
            X509Certificate[] all = CertificateFactory.getInstance("X.509")
                .generateCertificates(new ByteArrayInputStream(pem)).toArray(new X509Certificate[0]);
            X509Certificate[] chain = Arrays.copyOf(all, all.length - 1);
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            store.setCertificateEntry("root", all[all.length - 1]);
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(store);
            X509TrustManager trust = (X509TrustManager) factory.getTrustManagers()[0];
            String server = "server", client = "client";
            try { trust.checkServerTrusted(chain, "ECDHE_ECDSA"); } catch (CertificateException e) { server = "-"; }
            try { trust.checkClientTrusted(chain, "EC"); } catch (CertificateException e) { client = "-"; }
            System.out.println(part.substring(0, part.indexOf('\n')) + "\t" + server + " " + client);
        }
    }
}
