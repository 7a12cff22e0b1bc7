using System.Security.Cryptography;
using MimeKit;

namespace ClusterMonitor.Seed.Alerting.Notifications.Formatting;

internal enum EmailSubjectStyle
{
    Title,

    /// <summary>Uses the alert group ID, so all emails about the group have the same subject.</summary>
    AlertGroup,
}

/// <summary>Builds a plain-text and HTML email from a notification. MimeKit encodes the headers, which prevents header injection.</summary>
internal static class EmailMessageBuilder
{
    /// <summary>The maximum number of alerts listed in an email. Additional alerts are reported only as a count.</summary>
    private const int MaxListedAlerts = 500;

    public static MimeMessage Create(
        Notification notification, string from, IEnumerable<string> to, EmailSubjectStyle subject = EmailSubjectStyle.Title)
    {
        if (notification.Report is { } report)
        {
            return CreateReportMessage(notification, report, from, to);
        }

        var domain = from[(from.IndexOf('@', StringComparison.Ordinal) + 1)..];
        var mail = new MimeMessage
        {
            Subject = EscapeEncodedWords(subject == EmailSubjectStyle.Title
                ? NotificationTextFormatter.FormatSubject(notification)
                : $"Alert {TextSanitizer.ToSingleLine(GetAlertGroupId(notification), 40)}"),
            Date = notification.Timestamp,
            MessageId = $"{Hash(notification.Key)}@{domain}",
            Body = CreateBody(
                notification,
                $"{NotificationTextFormatter.FormatSubject(notification)}\n"
                    + $"{NotificationTextFormatter.FormatTime(notification.Timestamp, notification.Zone)}\n\n"
                    + NotificationTextFormatter.FormatBody(notification, MaxListedAlerts),
                NotificationHtmlRenderer.Render(notification, MaxListedAlerts)),
        };
        SetHeaders(mail, from, to);

        // All emails for an alert group reference the same synthetic message ID so that mail clients display them as one thread.
        var threadId = $"incident.{Hash(GetThreadId(notification))}@{domain}";
        mail.InReplyTo = threadId;
        mail.References.Add(threadId);
        return mail;
    }

    private static MimeMessage CreateReportMessage(Notification notification, RenderedReport report, string from, IEnumerable<string> to)
    {
        var body = new Multipart("mixed") { CreateBody(notification, report.Text, report.Html) };
        body.Boundary = $"=_{Hash(notification.Key)}-sheets";
        foreach (var attachment in report.Attachments)
        {
            body.Add(new MimePart("text", "csv")
            {
                Content = new MimeContent(new MemoryStream(attachment.Csv)),
                ContentDisposition = new ContentDisposition(ContentDisposition.Attachment),
                ContentTransferEncoding = ContentEncoding.Base64,
                ContentType = { Charset = "utf-8" },
                FileName = attachment.Name,
            });
        }

        var mail = new MimeMessage
        {
            Subject = EscapeEncodedWords(report.Subject),
            Date = notification.Timestamp,
            MessageId = $"{Hash(notification.Key)}@{from[(from.IndexOf('@', StringComparison.Ordinal) + 1)..]}",
            Body = body,
        };
        SetHeaders(mail, from, to);
        return mail;
    }

    private static MultipartAlternative CreateBody(Notification notification, string text, string html) =>
        new(CreateTextPart("plain", text), CreateTextPart("html", html)) { Boundary = $"=_{Hash(notification.Key)}" };

    private static void SetHeaders(MimeMessage mail, string from, IEnumerable<string> to)
    {
        mail.From.Add(new MailboxAddress("ClusterMonitor", from));
        mail.To.AddRange(to.Select(a => new MailboxAddress("", a)));
        mail.Headers.Add(HeaderId.AutoSubmitted, "auto-generated");
    }

    /// <summary>Inserts a zero-width space so that text resembling an RFC 2047 encoded word is not decoded.</summary>
    private static string EscapeEncodedWords(string subject) => subject.Replace("=?", "=\u200b?", StringComparison.Ordinal);

    private static string GetAlertGroupId(Notification notification) =>
        notification.GroupId.Length > 0
            ? notification.GroupId
            : notification.Alerts is [var firstAlert, ..] ? firstAlert.Id : notification.Key;

    /// <summary>
    /// Derives the thread ID from the notification key. The alert group ID is not suitable because IDs are reused after the data directory
    /// is recreated.
    /// </summary>
    private static string GetThreadId(Notification notification) =>
        notification.Key.IndexOf('/', StringComparison.Ordinal) is > 0 and var end
            ? notification.Key[..end]
            : GetAlertGroupId(notification);

    private static TextPart CreateTextPart(string subtype, string text) =>
        new(subtype) { Text = text, ContentTransferEncoding = ContentEncoding.QuotedPrintable };

    /// <summary>Hashes an ID because it may contain characters that are not valid in a header.</summary>
    private static string Hash(string id) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id)).AsSpan(0, 16));
}
