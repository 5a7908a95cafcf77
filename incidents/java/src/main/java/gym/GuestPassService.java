package gym;

import java.util.List;
import java.util.Map;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
public class GuestPassService {
    private final JdbcClient db;

    GuestPassService(JdbcClient db) {
        this.db = db;
    }

    @Transactional
    public Map<String, Object> issue(Member member, String guest) {
        var issued = db.sql("""
                SELECT id FROM guest_pass
                WHERE member_id = ? AND month = to_char(now(), 'YYYY-MM')""")
                .param(member.id()).query().listOfRows();
        if (!issued.isEmpty()) {
            throw new ApiException(409, "This month's guest pass has been issued.");
        }
        return db.sql("INSERT INTO guest_pass (member_id, guest) VALUES (?, ?) RETURNING id, guest")
                .params(member.id(), guest).query().singleRow();
    }

    public List<Map<String, Object>> passesOf(int memberId) {
        return db.sql("SELECT month, guest FROM guest_pass WHERE member_id = ? ORDER BY id")
                .param(memberId).query().listOfRows();
    }
}
