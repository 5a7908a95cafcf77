package gym;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
public class HealthController {
    private final JdbcClient db;
    private final Redis redis;

    HealthController(JdbcClient db, Redis redis) {
        this.db = db;
        this.redis = redis;
    }

    @GetMapping("/health")
    void check() {
        db.sql("SELECT 1").query().singleValue();
        redis.value("health").isExists();
    }
}
