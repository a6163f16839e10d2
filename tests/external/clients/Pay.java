import java.net.HttpURLConnection;
import java.net.URI;

/** Pays with one call and no retry of its own. The optional argument is an idempotency key. */
class Pay {
    public static void main(String[] args) throws Exception {
        var url = URI.create(System.getenv("RETRYSCOPE_URL") + "/charges").toURL();
        var call = (HttpURLConnection) url.openConnection();
        call.setDoOutput(true);
        if (args.length > 0) {
            call.setRequestProperty("Idempotency-Key", args[0]);
        }
        call.getOutputStream().write("{\"customer\":\"acme\",\"amountCents\":4900}".getBytes());
        System.exit(call.getResponseCode() == 201 ? 0 : 1);
    }
}
