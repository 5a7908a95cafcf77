package gym;

public record Member(int id, String email, String wristband, int credits) {}
