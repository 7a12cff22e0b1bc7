using System.Security.Cryptography;
using System.Xml;
using System.Xml.Linq;
using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// A feed in a file (RFC 4287) for a web server to hand out: the newest first, no more than some. It is replaced whole, so a reader
/// never sees half of one; a notification's key is its entry's id, so that it is there once however often it is written.
/// </summary>
internal sealed record AtomChannel(string File, string Name, string Title, int Most) : IChannel
{
    private const string Ours = "urn:clustermonitor:feed:";
    private const int NamedAlerts = 500;
    private const UnixFileMode Everyone = FileModes.GroupFile | UnixFileMode.OtherRead;

    // Attempts at one receiver follow each other; this is for two receivers that name one file.
    private static readonly SemaphoreSlim Writing = new(1);

    public string Where => $"feed in {File}";

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs) => new AtomChannel(
        fields.OptionalPath("file") ?? throw fields.Wrong("file", "an absolute path"),
        fields.Name,
        fields.OptionalText("title") ?? "ClusterMonitor",
        fields.Integer("entries", 100, 1, 10_000));

    public async Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        await Writing.WaitAsync(token).ConfigureAwait(false);
        try
        {
            // Feeds of two monitors must differ (RFC 4287, 4.2.6). One that is there keeps its id, or readers would show its entries again.
            var old = System.IO.File.Exists(File)
                ? Load(File)
                : new WrittenFeed($"{Ours}{Name}:{RandomNumberGenerator.GetHexString(32, lowercase: true)}", []);
            if (old is null)
            {
                return Delivery.Retry($"{File} holds no feed of this monitor: move it away, or name another file");
            }

            FileModes.WriteAtomically(File, Render(notification, old), Everyone);
            return Delivery.Delivered();
        }
        finally
        {
            Writing.Release();
        }
    }

    private static WrittenFeed? Load(string file)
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
            return feed?.Name == AtomFeed.Atom + "feed"
                && feed.Element(AtomFeed.Atom + "id")?.Value is { } id
                && id.StartsWith(Ours, StringComparison.Ordinal)
                ? new WrittenFeed(id, [.. feed.Elements(AtomFeed.Atom + "entry")])
                : null;
        }
        catch (XmlException)
        {
            return null; // the caller reports it
        }
    }

    private byte[] Render(Notification notification, WrittenFeed old)
    {
        // A feed without a random part is of an earlier release, as are the ids of its entries.
        var entry = Entry(old.Id[Ours.Length..].Contains(':', StringComparison.Ordinal) ? old.Id : "urn:clustermonitor", notification);
        var id = entry.Element(AtomFeed.Atom + "id")!.Value;
        var kept = old.Entries.Where(e => e.Element(AtomFeed.Atom + "id")?.Value != id).Prepend(entry).Take(Most);
        return AtomFeed.Write(old.Id, Title, notification.At, kept);
    }

    private static XElement Entry(string within, Notification notification) =>
        AtomFeed.Entry(
            $"{within}:page:{Uri.EscapeDataString(notification.Key)}",
            NotificationText.Subject(notification),
            notification.At,
            NotificationText.Body(notification, NamedAlerts),
            NotificationJson.Word(notification.Kind),
            notification.Severity.Word());

    private sealed record WrittenFeed(string Id, IReadOnlyList<XElement> Entries);
}
