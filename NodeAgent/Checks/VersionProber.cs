using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// Checks that a program is not older than the newest release. A page names that: at a place in its JSON, or as the first version after the
/// text that is expected there.
/// </summary>
internal sealed partial class VersionProber(Dialler dialler) : IProber
{
    private readonly HttpProber _http = new(dialler);

    public async Task LookAsync(ProbeContext look)
    {
        var runs = Find(look.Task.Version)
            ?? throw CheckException.NotDone($"the version that runs is {ReasonText.Quote(look.Task.Version)}; it must have a number");
        var page = await _http.VisitAsync(look, isKept: true).ConfigureAwait(false);
        var (text, hint) = page.JsonValue is { } value ? (value, "") : (page.Beginning, look.Task.Http?.Text ?? "");
        var from = Math.Max(0, text.IndexOf(hint, StringComparison.Ordinal)) + hint.Length;
        var newest = Find(text[from..], isFinal: !IsEarly(runs)) ?? throw CheckException.Bad("the page names no version");
        if (Compare(newest, runs) <= 0)
        {
            look.Result.Reason = $"{runs} is the newest";
        }
        else if (IsEarly(newest) && !IsEarly(runs))
        {
            look.Result.Reason = $"{runs} is the newest except for {newest}";
        }
        else
        {
            look.Warn(CheckWarningKind.Version, $"{newest} is out; {runs} runs here");
        }
    }

    /// <summary>The first version in a text: numbers with dots between them, or a text that is one number.</summary>
    /// <param name="isFinal">Whether versions before a release are passed over, if there are others.</param>
    public static string? Find(string text, bool isFinal = false)
    {
        var all = Dotted().Matches(text);
        return (all.FirstOrDefault(v => !isFinal || !IsEarly(v.Value)) ?? all.FirstOrDefault())?.Value
            ?? (Single().Match(text) is { Success: true } single ? single.Groups[1].Value : null);
    }

    /// <summary>
    /// By numbers, from left to right; what is missing is 0. With the same numbers, 2.0.0-alpha.1 is before 2.0.0-rc.2, and both are before
    /// 2.0.0: semver.org, 11.
    /// </summary>
    public static int Compare(string left, string right)
    {
        var l = PartsOf(left);
        var r = PartsOf(right);
        for (var i = 0; i < Math.Max(l.Numbers.Length, r.Numbers.Length); i++)
        {
            if (l.Numbers.ElementAtOrDefault(i).CompareTo(r.Numbers.ElementAtOrDefault(i)) is not 0 and var order)
            {
                return order;
            }
        }

        for (var i = 0; i < Math.Min(l.Early.Length, r.Early.Length); i++)
        {
            if (CompareWords(l.Early[i], r.Early[i]) is not 0 and var order)
            {
                return order;
            }
        }

        return l.Early.Length == 0 || r.Early.Length == 0
            ? r.Early.Length.CompareTo(l.Early.Length)
            : l.Early.Length.CompareTo(r.Early.Length);
    }

    private static bool IsEarly(string version) => PartsOf(version).Early.Length > 0;

    private static int CompareWords(string left, string right) => (IsNumber(left, out var l), IsNumber(right, out var r)) switch
    {
        (true, true) => l.CompareTo(r),
        (false, false) => string.Compare(left, right, StringComparison.OrdinalIgnoreCase),
        var (isNumber, _) => isNumber ? -1 : 1,
    };

    private static bool IsNumber(string word, out long number) =>
        long.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out number);

    /// <summary>The numbers, and the words before a release: rc10 is rc and 10.</summary>
    private static (long[] Numbers, string[] Early) PartsOf(string version)
    {
        var numbers = Numbers().Match(version).Value;
        var early = version[numbers.Length..].Split('+')[0];
        return (
            [.. numbers.Split('.').Select(n => long.Parse(n, CultureInfo.InvariantCulture))],
            [.. Words().Matches(early).Select(w => w.Value)]);
    }

    // Behind the numbers only words that mean "not released yet": 1.25.3-alpine and 1.25.3-2 are releases.
    [GeneratedRegex(
        @"(?<![\d.])\d{1,18}(\.\d{1,18}){1,8}(?!\d)"
            + @"([-._]?(((alpha|beta|preview|pre|rc|dev|snapshot|nightly|canary|milestone)(?![a-z])|(a|b|c|m)(?=\d))([-.]?\d{1,18})*))?",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Dotted();

    [GeneratedRegex(@"\A\s*[A-Za-z_-]*(\d{1,18})\s*\z", RegexOptions.CultureInvariant)]
    private static partial Regex Single();

    [GeneratedRegex(@"\A\d{1,18}(\.\d{1,18})*", RegexOptions.CultureInvariant)]
    private static partial Regex Numbers();

    [GeneratedRegex(@"\d{1,18}|[A-Za-z]+", RegexOptions.CultureInvariant)]
    private static partial Regex Words();
}
