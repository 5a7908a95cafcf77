package gym;

import java.net.http.HttpClient;
import java.time.Duration;
import java.util.Map;
import org.springframework.core.env.Environment;
import org.springframework.http.MediaType;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.stereotype.Component;
import org.springframework.web.client.RestClient;

@Component
public class Providers {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final RestClient client;
    private final Map<String, String> urls;

    Providers(RestClient.Builder builder, Environment environment) {
        var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        var requests = new JdkClientHttpRequestFactory(http);
        requests.setReadTimeout(TIMEOUT);
        client = builder.requestFactory(requests).build();
        urls = Map.of(
                "doors", environment.getRequiredProperty("DOORS_URL"),
                "alphapay", environment.getRequiredProperty("ALPHAPAY_URL"),
                "betapay", environment.getRequiredProperty("BETAPAY_URL"));
    }

    <T> T get(String provider, String path, Class<T> type) {
        return client.get().uri(urls.get(provider) + path).retrieve().body(type);
    }

    <T> T post(String provider, String path, String key, Object body, Class<T> type) {
        return client.post()
                .uri(urls.get(provider) + path)
                .header("Idempotency-Key", key)
                .contentType(MediaType.APPLICATION_JSON)
                .body(body)
                .retrieve()
                .body(type);
    }
}
