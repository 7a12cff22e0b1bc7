using ClusterMonitor.Seed.Notifications;
using ClusterMonitor.Seed.Outbound;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>
/// Restricts receivers that are configured remotely. Secret references and commands are allowed only in the local rules file, because they
/// would give a remote operator access to everything the seed's user account can read.
/// </summary>
internal static class RemoteReceiverPolicy
{
    private static readonly string[] AllowedTypes = ["email", "webhook", "ntfy"];
    private static readonly string[] AllowedKeys = ["type", "server", "tls", "from", "to", "subject", "url", "format", "topic"];

    /// <exception cref="UserError">The receiver uses a type, key or secret reference that is not allowed remotely.</exception>
    public static HoconObject ParseAndValidate(string name, string text)
    {
        var block = HoconReader.Read(text, name);
        foreach (var (key, value) in block.Fields)
        {
            if (!AllowedKeys.Contains(key) || value is not HoconScalar scalar || Secret.TryParse(scalar.Text) is not null)
            {
                throw new UserError(
                    $"receiver setting {key} cannot be set remotely; edit the rules file on the seed (see docs/RECEIVERS.md)");
            }
        }

        return block.TryGet("type", out var type) && AllowedTypes.Contains((type as HoconScalar)?.Text)
            ? new HoconObject([.. block.Fields, new(ReceiverSet.RestrictedKey, CreateEnabledFlag(block.Origin))], block.Origin)
            : throw new UserError(
                $"receiver type must be one of {string.Join(", ", AllowedTypes)}; to use other types, edit the rules file on the seed");
    }

    private static HoconScalar CreateEnabledFlag(HoconOrigin origin) => new("on", quoted: false, origin);
}
