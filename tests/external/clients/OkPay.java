import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;

/** Reads the charges and then pays with one call, on the same connection. */
class OkPay {
    public static void main(String[] args) throws Exception {
        var client = new OkHttpClient();
        var request = new Request.Builder().url(System.getenv("RETRYSCOPE_URL") + "/charges");
        client.newCall(request.build()).execute().body().string();
        var order = RequestBody.create(null, "{\"customer\":\"acme\",\"amountCents\":4900}");
        System.exit(client.newCall(request.post(order).build()).execute().code() == 201 ? 0 : 1);
    }
}
