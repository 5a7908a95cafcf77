package gym;

import java.util.Map;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

@RestController
public class TransferController {
    record TransferRequest(int from, int to, int credits) {}

    private final TransferService transfers;
    private final Members members;
    private final Locks locks;

    TransferController(TransferService transfers, Members members, Locks locks) {
        this.transfers = transfers;
        this.members = members;
        this.locks = locks;
    }

    @PostMapping("/transfers")
    @ResponseStatus(HttpStatus.CREATED)
    Map<String, Object> create(@RequestBody TransferRequest request) {
        if (request.from() == request.to() || request.credits() < 1) {
            var message = "Two members and a positive number of credits are required.";
            throw new ApiException(400, message);
        }
        return transfer(request.from(), request.to(), request.credits());
    }

    private Map<String, Object> transfer(int from, int to, int credits) {
        return locks.withLock("credits:" + Math.min(from, to), () -> {
            return locks.withLock("credits:" + Math.max(from, to), () -> {
                Member sender = members.find(from);
                if (sender.credits() < credits) {
                    throw new ApiException(409, "There are not enough credits.");
                }
                Member recipient = members.find(to);
                return transfers.record(sender, recipient, credits);
            });
        });
    }
}
