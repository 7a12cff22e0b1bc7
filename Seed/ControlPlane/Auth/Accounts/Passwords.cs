using Microsoft.AspNetCore.Identity;
using Microsoft.Extensions.Options;

namespace ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

/// <summary>Validates and hashes passwords. Hashing or verifying a password takes at least 100 ms of CPU time.</summary>
internal static class Passwords
{
    public const int MinLength = 8;
    public const int MaxLength = 256;

    // The OWASP recommendation for PBKDF2 with SHA-512.
    private const int IterationCount = 210_000;

    private static readonly IPasswordHasher<string> Hasher = OperatingSystem.IsWindows()
        ? new ManagedPasswordHasher(IterationCount)
        : new PasswordHasher<string>(Options.Create(new PasswordHasherOptions { IterationCount = IterationCount }));

    /// <summary>Validates a password. Returns an error message, or null if the password is valid.</summary>
    public static string? Validate(string password) =>
        password.Length is < MinLength or > MaxLength ? $"must be {MinLength} to {MaxLength} characters long" : null;

    public static string Hash(string password) => Hasher.HashPassword("", password);

    /// <summary>
    /// Verifies a password. Computes a hash even if no hash is stored, to prevent user enumeration through response timing.
    /// </summary>
    public static bool Verify(string? hash, string password)
    {
        if (hash is null)
        {
            Hash(password);
            return false;
        }

        return Hasher.VerifyHashedPassword("", hash, password) != PasswordVerificationResult.Failed;
    }
}
