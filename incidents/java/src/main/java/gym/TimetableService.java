package gym;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Duration;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
public class TimetableService {
    record GymClass(int id, int branchId, String title, int hour, int room) {}

    private static final Duration CACHE_TIME = Duration.ofDays(1);

    private final JdbcClient db;
    private final Redis redis;
    private final ObjectMapper json;

    TimetableService(JdbcClient db, Redis redis, ObjectMapper json) {
        this.db = db;
        this.redis = redis;
        this.json = json;
    }

    public String branchName(int id) {
        var sql = "SELECT name FROM branch WHERE id = ?";
        return db.sql(sql).param(id).query(String.class).single();
    }

    public JsonNode classesOn(int branchId, String day) throws JsonProcessingException {
        long edition = redis.counter("timetable:" + branchId + ":edition").get();
        var entry = redis.value("timetable:" + branchId + ":" + edition + ":" + day);
        String cached = entry.get();
        if (cached != null) {
            return json.readTree(cached);
        }
        JsonNode classes = json.valueToTree(db.sql("""
                SELECT id, title, hour, room FROM gym_class
                WHERE branch_id = ? AND day = ? ORDER BY hour FOR SHARE""")
                .params(branchId, day).query().listOfRows());
        entry.set(classes.toString(), CACHE_TIME);
        return classes;
    }

    @Transactional
    public GymClass moveClass(int id, int room) {
        var gymClass = db.sql("UPDATE gym_class SET room = ? WHERE id = ? RETURNING *")
                .params(room, id).query(GymClass.class).single();
        redis.counter("timetable:" + gymClass.branchId() + ":edition").incrementAndGet();
        notifyAttendees(id, gymClass.title() + " has moved to room " + room + ".");
        return gymClass;
    }

    private void notifyAttendees(int classId, String message) {
        var attendees = db.sql("SELECT member_id FROM booking WHERE class_id = ?")
                .param(classId).query(Integer.class).list();
        for (int memberId : attendees) {
            db.sql("INSERT INTO notice (member_id, message) VALUES (?, ?)")
                    .params(memberId, message).update();
        }
    }
}
