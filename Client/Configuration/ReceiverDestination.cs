using Hocon;

namespace ClusterMonitor.Client.Configuration;

internal static class ReceiverDestination
{
    private static readonly string[] RecipientKeys = ["to", "topic", "chat", "room", "file"];

    /// <summary>
    /// Returns the address, topic or channel to which a receiver sends notifications. A secret URL is shortened to its host, which is
    /// available only if <paramref name="settings"/> is not redacted.
    /// </summary>
    /// <param name="redacted">The settings with a placeholder for each secret.</param>
    public static string Describe(HoconObject redacted, HoconObject settings)
    {
        var recipients = RecipientKeys.Select(Format).Where(text => text.Length > 0).ToList();
        if (recipients.Count > 0)
        {
            return string.Join(", ", recipients);
        }

        if (ChannelCatalog.Types.GetValueOrDefault(Format("type"))?.Fields[0] is not { } address)
        {
            return "";
        }

        if (!address.IsSecret)
        {
            return Format(address.Key);
        }

        return address.Key == "url" && HostNames.TryParseUrl(ConfigValueText.Format(settings.Find([address.Key])), out var url)
            ? $"{url.Scheme}://{url.Authority}/{ConfigFields.SecretPlaceholder}"
            : "(secret)";

        string Format(string key) => redacted.Find([key]) switch
        {
            HoconArray list => string.Join(", ", list.Items.Select(ConfigValueText.Format)),
            HoconScalar { IsNull: false } scalar => scalar.Text,
            _ => "",
        };
    }
}
