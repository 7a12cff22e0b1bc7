namespace ClusterMonitor.Seed.Alerts.Notify.Words;

/// <summary>
/// A notification as an SMS. Phones write 160 characters of GSM 7-bit (3GPP TS 23.038, 6.2.1) into one message, or 153 into each part of a
/// longer one; a single letter of another alphabet makes that 70 and 67. So signs that only look better are replaced by plain ones.
/// </summary>
internal static class SmsFormatter
{
    /// <summary>Characters in each part of a message that has several.</summary>
    public const int Part = 153;

    private const int WidePart = 67;
    private const string Cut = "...";
    private const string Basic =
        "@£$¥èéùìòÇ\nØø\rÅåΔ_ΦΓΛΩΠΨΣΘΞÆæßÉ "
            + "!\"#¤%&'()*+,-./0123456789:;<=>?¡ABCDEFGHIJKLMNOPQRSTUVWXYZÄÖÑÜ§¿abcdefghijklmnopqrstuvwxyzäöñüà";

    /// <summary>These take two places.</summary>
    private const string Extended = "^{}\\[~]|€";

    /// <summary>The subject and as much of the rest as fits, in one line.</summary>
    /// <param name="most">Places in GSM 7-bit; in another alphabet the message has as many parts, and so fewer letters.</param>
    public static string Of(Notification notification, int most)
    {
        var text = Join(notification, most, Places);
        return IsGsm(text) ? text : Join(notification, most <= 160 ? 70 : (most + Part - 1) / Part * WidePart, t => t.Length);
    }

    private static string Join(Notification notification, int most, Func<string, int> places)
    {
        var text = Shorten(Plain(NotificationText.Subject(notification)), most, places);
        var title = Plain(TextSanitizer.Line(notification.Title));
        for (var i = 0; i < notification.Alerts.Length; i++)
        {
            var line = Plain(NotificationText.AlertLine(notification.Alerts[i]));
            if (title.Contains(line, StringComparison.Ordinal))
            {
                continue;
            }

            if (places(text) + places(line) + 2 > most)
            {
                var more = $" +{notification.Alerts.Length - i + notification.LeftOut}";
                return places(text) + more.Length <= most ? text + more : text;
            }

            text += "; " + line;
        }

        return text;
    }

    private static string Shorten(string text, int most, Func<string, int> places)
    {
        if (places(text) <= most)
        {
            return text;
        }

        var to = new StringBuilder();
        var left = most - Cut.Length;
        foreach (var rune in text.EnumerateRunes())
        {
            var letter = rune.ToString();
            if ((left -= places(letter)) < 0)
            {
                break;
            }

            to.Append(letter);
        }

        return to.Append(Cut).ToString();
    }

    private static bool IsGsm(string text) =>
        text.All(c => Basic.Contains(c, StringComparison.Ordinal) || Extended.Contains(c, StringComparison.Ordinal));

    private static int Places(string text) => text.Length + text.Count(c => Extended.Contains(c, StringComparison.Ordinal));

    private static string Plain(string text)
    {
        var to = new StringBuilder(text.Length);
        foreach (var c in text)
        {
            _ = c switch
            {
                '…' => to.Append(Cut),
                '“' or '”' or '„' or '«' or '»' => to.Append('"'),
                '‘' or '’' or '‚' or '`' or '´' => to.Append('\''),
                '–' or '—' or '−' or '‑' => to.Append('-'),
                '\u00a0' or '\u202f' or '\u2009' => to.Append(' '),
                '•' or '·' or '×' => to.Append('*'),
                '°' => to.Append("deg "),
                _ => to.Append(c),
            };
        }

        return to.ToString();
    }
}
