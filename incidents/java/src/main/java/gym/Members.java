package gym;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;

@Component
public class Members {
    private final JdbcClient db;

    Members(JdbcClient db) {
        this.db = db;
    }

    Member find(int id) {
        return db.sql("SELECT * FROM member WHERE id = ?").param(id).query(Member.class).single();
    }

    Member findByEmail(String email) {
        return db.sql("SELECT * FROM member WHERE email = lower(trim(?))")
                .param(email).query(Member.class).single();
    }
}
