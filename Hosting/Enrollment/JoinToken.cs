using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace ClusterMonitor.Hosting.Enrollment;

/// <summary>
/// A token that allows a node to join the cluster. The CA fingerprint authenticates the seed, and the secret authenticates the joining
/// node. The format is <c>cm1.</c> followed by 52 bytes in base64url: the SHA-256 hash of the CA certificate (32), the secret (16), and a
/// truncated SHA-256 checksum (4). The checksum distinguishes a truncated or mistyped token from a rejected one.
/// </summary>
public sealed class JoinToken
{
    private const string Prefix = "cm1.";
    private const int FingerprintLength = 32;
    private const int SecretLength = 16;
    private const int ChecksumLength = 4;

    private readonly byte[] _content;

    private JoinToken(byte[] content) => _content = content;

    /// <summary>Gets the SHA-256 hash of the DER-encoded CA certificate.</summary>
    public ReadOnlySpan<byte> Fingerprint => _content.AsSpan(0, FingerprintLength);

    /// <summary>Gets the secret, which must only be sent to a seed whose fingerprint has been verified.</summary>
    public ReadOnlySpan<byte> Secret => _content.AsSpan(FingerprintLength, SecretLength);

    /// <summary>Gets the SHA-256 hash of the secret. The seed stores only this hash.</summary>
    public byte[] SecretHash => SHA256.HashData(Secret);

    /// <summary>Gets the non-secret token ID, which is the first 8 hexadecimal digits of <see cref="SecretHash"/>.</summary>
    public string Id => GetId(SecretHash);

    public static JoinToken Create(ReadOnlySpan<byte> fingerprint)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(fingerprint.Length, FingerprintLength);
        return new JoinToken([.. fingerprint, .. RandomNumberGenerator.GetBytes(SecretLength)]);
    }

    /// <param name="text">The token text. Whitespace introduced by copying from a terminal is ignored.</param>
    /// <param name="error">A single-line error message that never includes the token.</param>
    public static bool TryParse(string text, [NotNullWhen(true)] out JoinToken? token, [NotNullWhen(false)] out string? error)
    {
        token = null;
        var compact = string.Concat(text.Where(c => !char.IsWhiteSpace(c)));
        if (!compact.StartsWith(Prefix, StringComparison.Ordinal))
        {
            error = $"invalid join token: expected the prefix \"{Prefix}\"; "
                + "run `clustermonitor join-token create` on the seed host to create one";
            return false;
        }

        var bytes = new byte[FingerprintLength + SecretLength + ChecksumLength + 3];
        var encoded = Encoding.UTF8.GetBytes(compact[Prefix.Length..]);
        var length = encoded.Length <= Base64Url.GetEncodedLength(bytes.Length)
            && Base64Url.IsValid(encoded)
            && Base64Url.TryDecodeFromUtf8(encoded, bytes, out var decoded) ? decoded : 0;
        var content = bytes.AsSpan(0, Math.Max(0, length - ChecksumLength));
        if (length != FingerprintLength + SecretLength + ChecksumLength
            || !ComputeChecksum(content).SequenceEqual(bytes.AsSpan(content.Length, ChecksumLength)))
        {
            error = "the join token is truncated or mistyped; copy the entire command again";
            return false;
        }

        token = new JoinToken(content.ToArray());
        error = null;
        return true;
    }

    /// <summary>Returns the full token, including the secret. The value must never be logged.</summary>
    public string ToSecretString() => Prefix + Base64Url.EncodeToString([.. _content, .. ComputeChecksum(_content)]);

    /// <summary>Returns a description that omits the secret.</summary>
    public override string ToString() => $"join token {Id}";

    public static string GetId(ReadOnlySpan<byte> secretHash) => Convert.ToHexStringLower(secretHash[..4]);

    private static ReadOnlySpan<byte> ComputeChecksum(ReadOnlySpan<byte> content) => SHA256.HashData(content).AsSpan(0, ChecksumLength);
}
