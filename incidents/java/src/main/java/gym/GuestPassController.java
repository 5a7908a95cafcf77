package gym;

import java.util.List;
import java.util.Map;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

@RestController
public class GuestPassController {
    record PassRequest(String email, String guest) {}

    private final GuestPassService passes;

    GuestPassController(GuestPassService passes) {
        this.passes = passes;
    }

    @PostMapping("/guest-passes")
    @ResponseStatus(HttpStatus.CREATED)
    Map<String, Object> issue(@RequestBody PassRequest request) {
        String email = request.email();
        String guest = request.guest();
        if (email == null || guest == null) {
            throw new ApiException(400, "An email address and a guest are required.");
        }
        return passes.issue(email, guest);
    }

    @GetMapping("/members/{id}/guest-passes")
    List<Map<String, Object>> list(@PathVariable int id) {
        return passes.passesOf(id);
    }
}
