using System.Buffers.Binary;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Identity;
using Org.BouncyCastle.Crypto.Digests;
using Org.BouncyCastle.Crypto.Generators;
using Org.BouncyCastle.Crypto.Parameters;

namespace ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

/// <summary>
/// Reads and writes the SHA-512 hashes of <see cref="PasswordHasher{TUser}"/> with BouncyCastle. Wine, under which the Windows build is
/// tested, lacks the PBKDF2 function that .NET calls.
/// </summary>
internal sealed class ManagedPasswordHasher(int iterationCount) : IPasswordHasher<string>
{
    // Format 3 has a marker byte and three big-endian integers (the algorithm, iteration count and salt length), the salt and the key.
    private const int IterationCountOffset = 5;
    private const int HeaderLength = 13;
    private const int SaltLength = 16;
    private const int KeyLength = 32;

    public string HashPassword(string user, string password) =>
        Convert.ToBase64String(Compute(password, RandomNumberGenerator.GetBytes(SaltLength), iterationCount));

    public PasswordVerificationResult VerifyHashedPassword(string user, string hashedPassword, string providedPassword)
    {
        var stored = Convert.FromBase64String(hashedPassword);
        if (stored.Length != HeaderLength + SaltLength + KeyLength
            || BinaryPrimitives.ReadInt32BigEndian(stored.AsSpan(IterationCountOffset)) is not (> 0 and var iterations))
        {
            return PasswordVerificationResult.Failed;
        }

        var computed = Compute(providedPassword, stored[HeaderLength..^KeyLength], iterations);
        return CryptographicOperations.FixedTimeEquals(stored, computed)
            ? PasswordVerificationResult.Success
            : PasswordVerificationResult.Failed;
    }

    private static byte[] Compute(string password, byte[] salt, int iterations)
    {
        var generator = new Pkcs5S2ParametersGenerator(new Sha512Digest());
        generator.Init(Encoding.UTF8.GetBytes(password), salt, iterations);
        var key = ((KeyParameter)generator.GenerateDerivedMacParameters(KeyLength * 8)).GetKey();
        byte[] hash = [1, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, SaltLength, .. salt, .. key];
        BinaryPrimitives.WriteInt32BigEndian(hash.AsSpan(IterationCountOffset), iterations);
        return hash;
    }
}
