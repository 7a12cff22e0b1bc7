using System.Security.Cryptography;
using MimeKit;

namespace ClusterMonitor.Seed.Alerts.Notify.Words;

internal enum MailSubject
{
    Title,

    /// <summary>The incident, and so the same in all mails about it.</summary>
    Incident,
}

/// <summary>A notification as a mail: plain text and HTML. Nothing in a name can end a header, as MimeKit encodes them.</summary>
internal static class MailMessage
{
    /// <summary>More would make a mail that nobody reads; the others are counted.</summary>
    private const int Named = 500;

    public static MimeMessage Of(Notification notification, string from, IEnumerable<string> to, MailSubject subject = MailSubject.Title)
    {
        if (notification.Report is { } report)
        {
            return Report(notification, report, from, to);
        }

        var domain = from[(from.IndexOf('@', StringComparison.Ordinal) + 1)..];
        var mail = new MimeMessage
        {
            Subject = Plain(subject == MailSubject.Title
                ? NotificationText.Subject(notification)
                : $"Alert {TextSanitizer.Line(IncidentOf(notification), 40)}"),
            Date = notification.At,
            MessageId = $"{Hash(notification.Key)}@{domain}",
            Body = Body(
                notification,
                $"{NotificationText.Subject(notification)}\n{NotificationText.Time(notification.At)}\n\n"
                    + NotificationText.Body(notification, Named),
                NotificationHtml.Of(notification, Named)),
        };
        Address(mail, from, to);

        // All mails about an incident answer one that was never sent, so mail programs show them as a thread.
        var thread = $"incident.{Hash(ThreadOf(notification))}@{domain}";
        mail.InReplyTo = thread;
        mail.References.Add(thread);
        return mail;
    }

    private static MimeMessage Report(Notification notification, WrittenReport report, string from, IEnumerable<string> to)
    {
        var body = new Multipart("mixed") { Body(notification, report.Text, report.Html) };
        body.Boundary = $"=_{Hash(notification.Key)}-sheets";
        foreach (var sheet in report.Sheets)
        {
            body.Add(new MimePart("text", "csv")
            {
                Content = new MimeContent(new MemoryStream(sheet.Csv)),
                ContentDisposition = new ContentDisposition(ContentDisposition.Attachment),
                ContentTransferEncoding = ContentEncoding.Base64,
                ContentType = { Charset = "utf-8" },
                FileName = sheet.Name,
            });
        }

        var mail = new MimeMessage
        {
            Subject = Plain(report.Subject),
            Date = notification.At,
            MessageId = $"{Hash(notification.Key)}@{from[(from.IndexOf('@', StringComparison.Ordinal) + 1)..]}",
            Body = body,
        };
        Address(mail, from, to);
        return mail;
    }

    private static MultipartAlternative Body(Notification notification, string text, string html) =>
        new(Part("plain", text), Part("html", html)) { Boundary = $"=_{Hash(notification.Key)}" };

    private static void Address(MimeMessage mail, string from, IEnumerable<string> to)
    {
        mail.From.Add(new MailboxAddress("ClusterMonitor", from));
        mail.To.AddRange(to.Select(a => new MailboxAddress("", a)));
        mail.Headers.Add(HeaderId.AutoSubmitted, "auto-generated");
    }

    /// <summary>
    /// A plain text that looks like an encoded word (RFC 2047) would be decoded; with a space without width it does not.
    /// </summary>
    private static string Plain(string subject) => subject.Replace("=?", "=\u200b?", StringComparison.Ordinal);

    private static string IncidentOf(Notification notification) =>
        notification.Incident.Length > 0 ? notification.Incident : notification.Alerts is [var cause, ..] ? cause.Id : notification.Key;

    /// <summary>
    /// Numbers of incidents start over with a new data folder; the part of a notification's key before the receiver does not.
    /// </summary>
    private static string ThreadOf(Notification notification) =>
        notification.Key.IndexOf('/', StringComparison.Ordinal) is > 0 and var end ? notification.Key[..end] : IncidentOf(notification);

    private static TextPart Part(string subtype, string text) =>
        new(subtype) { Text = text, ContentTransferEncoding = ContentEncoding.QuotedPrintable };

    /// <summary>An id is any text; its hash is safe in a header.</summary>
    private static string Hash(string id) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id)).AsSpan(0, 16));
}
