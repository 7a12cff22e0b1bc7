using System.Buffers.Binary;
using System.Security.Cryptography;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>The keys of an SNMPv3 user, with HMAC (RFC 3414, RFC 7860) and AES-128 in CFB mode (RFC 3826).</summary>
internal sealed class UsmKeys
{
    public const int SaltBytes = 8;

    private const int AesBlockBytes = 16;
    private const int ExpandedPasswordBytes = 1 << 20;

    private readonly HashAlgorithmName _hash;
    private readonly byte[] _authKey;
    private readonly byte[] _privacyKey;

    private UsmKeys(HashAlgorithmName hash, int macBytes, byte[] authKey, byte[] privacyKey)
    {
        _hash = hash;
        MacBytes = macBytes;
        _authKey = authKey;
        _privacyKey = privacyKey;
    }

    public int MacBytes { get; }

    /// <summary>Derives the master keys, which must be localized before use. Hashes 1 MiB per password.</summary>
    public static UsmKeys FromPasswords(SnmpAuthProtocol protocol, string authPassword, string privacyPassword)
    {
        var (hash, macBytes) = protocol switch
        {
            SnmpAuthProtocol.Md5 => (HashAlgorithmName.MD5, 12),
            SnmpAuthProtocol.Sha1 => (HashAlgorithmName.SHA1, 12),
            SnmpAuthProtocol.Sha256 => (HashAlgorithmName.SHA256, 24),
            SnmpAuthProtocol.Sha384 => (HashAlgorithmName.SHA384, 32),
            SnmpAuthProtocol.Sha512 => (HashAlgorithmName.SHA512, 48),
            _ => throw new ArgumentOutOfRangeException(nameof(protocol)),
        };
        return new UsmKeys(hash, macBytes, DeriveKey(hash, authPassword), privacyPassword == "" ? [] : DeriveKey(hash, privacyPassword));
    }

    /// <summary>Returns the keys for one engine (RFC 3414, section 2.6).</summary>
    public UsmKeys Localize(byte[] engineId)
    {
        return new UsmKeys(_hash, MacBytes, LocalizeKey(_authKey), LocalizeKey(_privacyKey)[..AesBlockBytes]);

        byte[] LocalizeKey(byte[] key) => CryptographicOperations.HashData(_hash, [.. key, .. engineId, .. key]);
    }

    /// <summary>Writes the MAC into the message. The MAC covers the whole message, with the MAC field set to zero.</summary>
    public void Sign(Span<byte> message, int macOffset)
    {
        var mac = message.Slice(macOffset, MacBytes);
        mac.Clear();
        CryptographicOperations.HmacData(_hash, _authKey, message).AsSpan(0, MacBytes).CopyTo(mac);
    }

    public bool Verify(ReadOnlySpan<byte> message, int macOffset)
    {
        var signed = message.ToArray();
        Sign(signed, macOffset);
        return CryptographicOperations.FixedTimeEquals(signed.AsSpan(macOffset, MacBytes), message.Slice(macOffset, MacBytes));
    }

    public byte[] Encrypt(ReadOnlySpan<byte> plaintext, int boots, int time, ReadOnlySpan<byte> salt)
    {
        using var aes = CreateAes();
        return aes.EncryptCfb(PadToBlock(plaintext), CreateIV(boots, time, salt), feedbackSizeInBits: 128)[..plaintext.Length];
    }

    public byte[] Decrypt(ReadOnlySpan<byte> ciphertext, int boots, int time, ReadOnlySpan<byte> salt)
    {
        using var aes = CreateAes();
        return aes.DecryptCfb(PadToBlock(ciphertext), CreateIV(boots, time, salt), feedbackSizeInBits: 128)[..ciphertext.Length];
    }

    // Hashes the password, repeated to fill 1 MiB (RFC 3414, appendix A.2).
    private static byte[] DeriveKey(HashAlgorithmName algorithm, string password)
    {
        var chunk = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat(password, 64)));
        using var hash = IncrementalHash.CreateHash(algorithm);
        for (var remaining = ExpandedPasswordBytes; remaining > 0; remaining -= chunk.Length)
        {
            hash.AppendData(chunk, 0, Math.Min(remaining, chunk.Length));
        }

        return hash.GetHashAndReset();
    }

    // SNMP does not pad, but .NET requires whole blocks. In CFB mode, padding does not affect the preceding bytes.
    private static byte[] PadToBlock(ReadOnlySpan<byte> data)
    {
        var padded = new byte[(data.Length + AesBlockBytes - 1) / AesBlockBytes * AesBlockBytes];
        data.CopyTo(padded);
        return padded;
    }

    private static byte[] CreateIV(int boots, int time, ReadOnlySpan<byte> salt)
    {
        var iv = new byte[AesBlockBytes];
        BinaryPrimitives.WriteInt32BigEndian(iv, boots);
        BinaryPrimitives.WriteInt32BigEndian(iv.AsSpan(sizeof(int)), time);
        salt.CopyTo(iv.AsSpan(AesBlockBytes - SaltBytes));
        return iv;
    }

    private Aes CreateAes()
    {
        var aes = Aes.Create();
        aes.Key = _privacyKey;
        return aes;
    }
}
