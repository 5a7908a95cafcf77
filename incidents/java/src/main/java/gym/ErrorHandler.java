package gym;

import java.util.Map;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.dao.EmptyResultDataAccessException;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.client.RestClientException;

@RestControllerAdvice
public class ErrorHandler {
    @ExceptionHandler
    ResponseEntity<?> refused(ApiException error) {
        return respond(error.status, error.getMessage());
    }

    @ExceptionHandler(EmptyResultDataAccessException.class)
    ResponseEntity<?> notFound() {
        return respond(404, "Not found.");
    }

    @ExceptionHandler(DuplicateKeyException.class)
    ResponseEntity<?> taken() {
        return respond(409, "This is already taken.");
    }

    @ExceptionHandler
    ResponseEntity<?> callFailed(RestClientException error) {
        return respond(502, error.getMessage());
    }

    private static ResponseEntity<?> respond(int status, String message) {
        return ResponseEntity.status(status).body(Map.of("error", message));
    }
}
