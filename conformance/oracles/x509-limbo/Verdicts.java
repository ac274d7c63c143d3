import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.Date;
import java.util.HashSet;
import java.util.Set;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import sun.security.util.HostnameChecker;

/** Appends a column to the lines of cases.py: SUCCESS if Java's trust manager accepts the peer, and otherwise its error. */
public class Verdicts {
    public static void main(String[] args) throws Exception {
        for (String line : Files.readAllLines(Path.of(args[0]))) {
            String[] columns = line.split("\t");
            String verdict = "SUCCESS";
            try {
                X509TrustManager trust = trustManager(certificates(columns[5]), new Date(1000 * Long.parseLong(columns[3])));
                verify(trust, certificates(columns[6]), columns[2], columns[4]);
            } catch (GeneralSecurityException | UnsupportedOperationException e) {
                // Java throws the second for name constraints that it does not implement.
                verdict = e.toString().replaceAll("\\s", " ");
            }
            System.out.println(line + "\t" + verdict);
        }
    }

    static void verify(X509TrustManager trust, X509Certificate[] chain, String role, String name) throws CertificateException {
        if (role.equals("CLIENT")) trust.checkClientTrusted(chain, "EC");
        else trust.checkServerTrusted(chain, "ECDHE_ECDSA");

        if (!name.isEmpty()) HostnameChecker.getInstance(HostnameChecker.TYPE_TLS).match(name, chain[0]);
    }

    static X509TrustManager trustManager(X509Certificate[] trusted, Date time) throws GeneralSecurityException {
        Set<TrustAnchor> anchors = new HashSet<>();
        for (X509Certificate certificate : trusted) anchors.add(new TrustAnchor(certificate, null));

        // These are the defaults for a trust store, except for the time.
        PKIXBuilderParameters parameters = new PKIXBuilderParameters(anchors, null);
        parameters.setRevocationEnabled(false);
        parameters.setDate(time);

        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(new CertPathTrustManagerParameters(parameters));
        return (X509TrustManager) factory.getTrustManagers()[0];
    }

    static X509Certificate[] certificates(String column) throws CertificateException {
        String[] encoded = column.split(" ");
        X509Certificate[] certificates = new X509Certificate[encoded.length];
        for (int i = 0; i < encoded.length; i++) {
            var der = new ByteArrayInputStream(Base64.getDecoder().decode(encoded[i]));
            certificates[i] = (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(der);
        }
        return certificates;
    }
}
