using System.Security.Cryptography;
using System.Xml;
using System.Xml.Linq;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Writes the most recent notifications to an Atom feed file (RFC 4287). The file is replaced atomically, and entry IDs are derived from
/// notification keys so that retries do not create duplicates.
/// </summary>
internal sealed record AtomChannel(string File, string Name, string Title, int MaxEntries) : IChannel
{
    private const string FeedIdPrefix = "urn:clustermonitor:feed:";
    private const int MaxListedAlerts = 500;
    private const UnixFileMode WorldReadable = FileModes.GroupFile | UnixFileMode.OtherRead;

    // Attempts are serialized per receiver, but two receivers may write to the same file.
    private static readonly SemaphoreSlim WriteLock = new(1);

    public string Destination => $"Atom feed {File}";

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies) => new AtomChannel(
        fields.GetOptionalPath("file") ?? throw fields.CreateInvalidValueError("file", "an absolute path"),
        fields.Name,
        fields.GetOptionalString("title") ?? "ClusterMonitor",
        fields.GetInt32("entries", 100, 1, 10_000));

    public string LocalPath => File;

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        await WriteLock.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            // Feed IDs must be globally unique (RFC 4287, section 4.2.6). An existing feed keeps its ID so that readers do not show its
            // entries again.
            var existing = PathProbe.FileExists(File)
                ? Load(File)
                : new ExistingFeed($"{FeedIdPrefix}{Name}:{RandomNumberGenerator.GetHexString(32, lowercase: true)}", []);
            if (existing is null)
            {
                return DeliveryResult.Retry($"{File} is not a ClusterMonitor feed; move the file or configure a different path");
            }

            FileModes.WriteAtomically(File, Render(notification, existing), WorldReadable);
            return DeliveryResult.Delivered();
        }
        finally
        {
            WriteLock.Release();
        }
    }

    private static ExistingFeed? Load(string file)
    {
        try
        {
            var settings = new XmlReaderSettings
            {
                DtdProcessing = DtdProcessing.Prohibit,
                XmlResolver = null,
                MaxCharactersInDocument = 100_000_000,
            };
            using var content = System.IO.File.OpenRead(file);
            using var reader = XmlReader.Create(content, settings);
            var feed = XDocument.Load(reader).Root;
            return feed?.Name == AtomFeedWriter.AtomNamespace + "feed"
                && feed.Element(AtomFeedWriter.AtomNamespace + "id")?.Value is { } id
                && id.StartsWith(FeedIdPrefix, StringComparison.Ordinal)
                ? new ExistingFeed(id, [.. feed.Elements(AtomFeedWriter.AtomNamespace + "entry")])
                : null;
        }
        catch (XmlException)
        {
            return null; // The caller reports the error.
        }
    }

    private byte[] Render(Notification notification, ExistingFeed existing)
    {
        // Feeds created by earlier releases have no random ID suffix and use the legacy entry ID prefix.
        var entry = CreateEntry(
            existing.Id[FeedIdPrefix.Length..].Contains(':', StringComparison.Ordinal) ? existing.Id : "urn:clustermonitor", notification);
        var id = entry.Element(AtomFeedWriter.AtomNamespace + "id")!.Value;
        var entries = existing.Entries.Where(e => e.Element(AtomFeedWriter.AtomNamespace + "id")?.Value != id).Prepend(entry)
            .Take(MaxEntries);
        return AtomFeedWriter.Write(existing.Id, Title, notification.Timestamp, entries);
    }

    private static XElement CreateEntry(string idPrefix, Notification notification) =>
        AtomFeedWriter.CreateEntry(
            $"{idPrefix}:page:{Uri.EscapeDataString(notification.Key)}",
            NotificationTextFormatter.FormatSubject(notification),
            notification.Timestamp,
            NotificationTextFormatter.FormatBody(notification, MaxListedAlerts),
            NotificationJsonSerializer.FormatKind(notification.Kind),
            notification.Severity.ToName());

    private sealed record ExistingFeed(string Id, IReadOnlyList<XElement> Entries);
}
