using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace ClusterMonitor.TestKit;

/// <summary>The Postfix server that <c>.ci/postfix-server</c> starts. All tests share it.</summary>
public static class PostfixServer
{
    public const string Variable = "MONITOR_TEST_POSTFIX";

    /// <summary>The address that needs neither TLS nor authentication.</summary>
    public static string RelayAddress => Settings[0];

    public static string XOAuth2Address => Settings[1];

    public static string OAuthBearerAddress => Settings[2];

    public static string CertificateFile => Settings[3];

    private static string[] Settings => FactRequiresAttribute.GetServerSettings(Variable);

    /// <summary>Returns an address that the server accepts and that no other test uses.</summary>
    public static string CreateRecipient() => $"ops-{Guid.NewGuid():N}@mail.test";

    /// <summary>Returns the text of each message that was delivered to the recipient.</summary>
    public static IReadOnlyList<string> ReadMailbox(string recipient)
    {
        var folder = Path.Combine(Settings[4], "new");
        return [.. (Directory.Exists(folder) ? Directory.GetFiles(folder) : [])
            .Select(File.ReadAllText)
            .Where(mail => mail.Contains($"Delivered-To: {recipient}\n", StringComparison.Ordinal))];
    }

    /// <summary>Returns a signed JWT, which Dovecot validates.</summary>
    public static string CreateAccessToken(string user, TimeSpan lifetime)
    {
        var expiry = (TimeProvider.System.GetUtcNow() + lifetime).ToUnixTimeSeconds();
        var content = $"{Encode(new { alg = "HS256", typ = "JWT" })}.{Encode(new { sub = user, exp = expiry })}";
        var signature = HMACSHA256.HashData(Convert.FromBase64String(Settings[5]), Encoding.ASCII.GetBytes(content));
        return $"{content}.{Base64Url.EncodeToString(signature)}";

        static string Encode(object value) => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(value));
    }
}
