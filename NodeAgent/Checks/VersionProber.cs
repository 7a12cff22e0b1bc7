using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// Checks that a program is not older than its latest release. The latest version is read from a URL, either at a JSON path or as the first
/// version after the expected text.
/// </summary>
internal sealed partial class VersionProber(ProbeDialer dialer) : IProber
{
    private readonly HttpProber _httpProber = new(dialer);

    public async Task ProbeAsync(ProbeContext context)
    {
        var current = ExtractVersion(context.Task.Version)
            ?? throw CheckException.Skipped(
                $"invalid current version {CheckReasonFormatter.Quote(context.Task.Version)}: must contain a version number");
        var body = await FetchAsync(context).ConfigureAwait(false);
        var (text, marker) = body.JsonValue is { } value ? (value, "") : (body.CapturedText, context.Task.Http?.Text ?? "");
        var start = Math.Max(0, text.IndexOf(marker, StringComparison.Ordinal)) + marker.Length;
        var latest = ExtractVersion(text[start..], preferStable: !IsPrerelease(current))
            ?? throw CheckException.Inconclusive("no version found in the response");
        if (CompareVersions(latest, current) <= 0)
        {
            context.Result.Reason = $"{current} is the latest version";
        }
        else if (IsPrerelease(latest) && !IsPrerelease(current))
        {
            context.Result.Reason = $"{current} is the latest stable version; prerelease {latest} is available";
        }
        else
        {
            context.SetWarning(CheckWarningKind.Version, $"version {latest} is available; running {current}");
        }
    }

    /// <summary>Returns the first dotted version in the text, or the number if the text is a single number.</summary>
    /// <param name="preferStable">True to skip prerelease versions when a stable version is present.</param>
    public static string? ExtractVersion(string text, bool preferStable = false)
    {
        var matches = DottedVersionRegex().Matches(text);
        return (matches.FirstOrDefault(v => !preferStable || !IsPrerelease(v.Value)) ?? matches.FirstOrDefault())?.Value
            ?? (SingleNumberRegex().Match(text) is { Success: true } single ? single.Groups[1].Value : null);
    }

    /// <summary>
    /// Compares versions numerically from left to right, treating missing components as 0. Prereleases follow SemVer section 11, so
    /// 2.0.0-alpha.1 precedes 2.0.0-rc.2, which precedes 2.0.0.
    /// </summary>
    public static int CompareVersions(string left, string right)
    {
        var leftParts = ParseVersion(left);
        var rightParts = ParseVersion(right);
        for (var i = 0; i < Math.Max(leftParts.Numbers.Length, rightParts.Numbers.Length); i++)
        {
            if (leftParts.Numbers.ElementAtOrDefault(i).CompareTo(rightParts.Numbers.ElementAtOrDefault(i)) is not 0 and var order)
            {
                return order;
            }
        }

        for (var i = 0; i < Math.Min(leftParts.Prerelease.Length, rightParts.Prerelease.Length); i++)
        {
            if (CompareIdentifiers(leftParts.Prerelease[i], rightParts.Prerelease[i]) is not 0 and var order)
            {
                return order;
            }
        }

        return leftParts.Prerelease.Length == 0 || rightParts.Prerelease.Length == 0
            ? rightParts.Prerelease.Length.CompareTo(leftParts.Prerelease.Length)
            : leftParts.Prerelease.Length.CompareTo(rightParts.Prerelease.Length);
    }

    /// <summary>Fetches the release page. A failure is inconclusive, because it does not affect the monitored program.</summary>
    private async Task<HttpBodyValidator> FetchAsync(ProbeContext context)
    {
        try
        {
            return await _httpProber.FetchAsync(context, captureBody: true).ConfigureAwait(false);
        }
        catch (Exception e) when (ProbeDispatcher.ClassifyException(e, context, context.TimeoutToken.IsCancellationRequested)
            is (CheckOutcome.Failed, var reason))
        {
            throw CheckException.Inconclusive(reason);
        }
    }

    private static bool IsPrerelease(string version) => ParseVersion(version).Prerelease.Length > 0;

    private static int CompareIdentifiers(string left, string right) =>
        (TryParseNumber(left, out var leftNumber), TryParseNumber(right, out var rightNumber)) switch
        {
            (true, true) => leftNumber.CompareTo(rightNumber),
            (false, false) => string.Compare(left, right, StringComparison.OrdinalIgnoreCase),
            var (isNumber, _) => isNumber ? -1 : 1,
        };

    private static bool TryParseNumber(string identifier, out long number) =>
        long.TryParse(identifier, NumberStyles.None, CultureInfo.InvariantCulture, out number);

    /// <summary>Splits a version into numeric components and prerelease identifiers. For example, "rc10" becomes "rc" and "10".</summary>
    private static (long[] Numbers, string[] Prerelease) ParseVersion(string version)
    {
        var numbers = NumericPrefixRegex().Match(version).Value;
        var prerelease = version[numbers.Length..].Split('+')[0];
        return (
            [.. numbers.Split('.').Select(n => long.Parse(n, CultureInfo.InvariantCulture))],
            [.. IdentifierRegex().Matches(prerelease).Select(w => w.Value)]);
    }

    // Only known prerelease suffixes are matched, because 1.25.3-alpine and 1.25.3-2 are stable releases.
    [GeneratedRegex(
        @"(?<![\d.])\d{1,18}(\.\d{1,18}){1,8}(?!\d)"
            + @"([-._]?(((alpha|beta|preview|pre|rc|dev|snapshot|nightly|canary|milestone)(?![a-z])|(a|b|c|m)(?=\d))([-.]?\d{1,18})*))?",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex DottedVersionRegex();

    [GeneratedRegex(@"\A\s*[A-Za-z_-]*(\d{1,18})\s*\z", RegexOptions.CultureInvariant)]
    private static partial Regex SingleNumberRegex();

    [GeneratedRegex(@"\A\d{1,18}(\.\d{1,18})*", RegexOptions.CultureInvariant)]
    private static partial Regex NumericPrefixRegex();

    [GeneratedRegex(@"\d{1,18}|[A-Za-z]+", RegexOptions.CultureInvariant)]
    private static partial Regex IdentifierRegex();
}
