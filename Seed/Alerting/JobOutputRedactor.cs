using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Alerting;

/// <summary>Removes the message of a push from the reason of a check, or from a text that includes such a reason.</summary>
/// <remarks>The journal stores reasons as plain text, so the pattern must keep matching every wording that was ever used.</remarks>
internal static partial class JobOutputRedactor
{
    public static string Redact(string text) => PushMessageRegex().Replace(text, "$1");

    [GeneratedRegex(
        @"(the job failed|failure \d+ of \d+|the last push reported success): .*", RegexOptions.IgnoreCase | RegexOptions.Singleline)]
    private static partial Regex PushMessageRegex();
}
