package gym;

import java.util.List;
import java.util.Map;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
public class GuestPassService {
    private final JdbcClient db;
    private final Members members;

    GuestPassService(JdbcClient db, Members members) {
        this.db = db;
        this.members = members;
    }

    @Transactional
    public Map<String, Object> issue(String email, String guest) {
        Member member = members.findByEmail(email);
        db.sql("SELECT id FROM member WHERE id = ? FOR UPDATE")
                .param(member.id()).query().singleValue();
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
