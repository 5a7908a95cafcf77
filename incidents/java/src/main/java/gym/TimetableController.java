package gym;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

@RestController
public class TimetableController {
    record MoveRequest(Integer room) {}

    record Timetable(String branch, JsonNode classes) {}

    record Moved(int id, String title, int hour, int room) {}

    private final TimetableService timetable;

    TimetableController(TimetableService timetable) {
        this.timetable = timetable;
    }

    @GetMapping("/branches/{id}/timetable/{day}")
    Timetable show(@PathVariable int id, @PathVariable String day) throws JsonProcessingException {
        return new Timetable(timetable.branchName(id), timetable.classesOn(id, day));
    }

    @PutMapping("/classes/{id}/room")
    Moved move(@PathVariable int id, @RequestBody MoveRequest request) {
        if (request.room() == null) {
            throw new ApiException(400, "A room is required.");
        }
        var moved = timetable.moveClass(id, request.room());
        return new Moved(moved.id(), moved.title(), moved.hour(), moved.room());
    }
}
