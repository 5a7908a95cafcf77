package gym;

import java.util.Map;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
public class TransferService {
    private final JdbcClient db;
    private final Members members;

    TransferService(JdbcClient db, Members members) {
        this.db = db;
        this.members = members;
    }

    @Transactional
    public Map<String, Object> record(int from, int to, int credits) {
        db.sql("SELECT id FROM member WHERE id IN (?, ?) ORDER BY id FOR UPDATE")
                .params(from, to).query().listOfRows();
        Member sender = members.find(from);
        if (sender.credits() < credits) {
            throw new ApiException(409, "There are not enough credits.");
        }
        Member recipient = members.find(to);
        var update = "UPDATE member SET credits = ? WHERE id = ?";
        db.sql(update).params(sender.credits() - credits, sender.id()).update();
        db.sql(update).params(recipient.credits() + credits, recipient.id()).update();
        return db.sql("""
                INSERT INTO credit_transfer (sender_id, recipient_id, credits)
                VALUES (?, ?, ?) RETURNING id, credits""")
                .params(sender.id(), recipient.id(), credits).query().singleRow();
    }
}
