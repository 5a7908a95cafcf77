package gym;

import java.util.Map;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
public class TransferService {
    private final JdbcClient db;

    TransferService(JdbcClient db) {
        this.db = db;
    }

    @Transactional
    public Map<String, Object> record(Member sender, Member recipient, int credits) {
        var update = "UPDATE member SET credits = ? WHERE id = ?";
        db.sql(update).params(sender.credits() - credits, sender.id()).update();
        db.sql(update).params(recipient.credits() + credits, recipient.id()).update();
        return db.sql("""
                INSERT INTO credit_transfer (sender_id, recipient_id, credits)
                VALUES (?, ?, ?) RETURNING id, credits""")
                .params(sender.id(), recipient.id(), credits).query().singleRow();
    }
}
