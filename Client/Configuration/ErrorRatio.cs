using System.Text.RegularExpressions;

namespace ClusterMonitor.Client.Configuration;

/// <summary>Builds the query for the error ratio template.</summary>
internal static partial class ErrorRatio
{
    public const string TemplateName = "Error ratio";
    public const string DefaultRequests = "requests_total";
    public const string DefaultErrors = "errors_total";

    /// <param name="requests">The counter of all requests.</param>
    /// <param name="errors">The counter of failed requests, or a label of <paramref name="requests"/> such as <c>status=5*</c>.</param>
    public static string CreateQuery(string requests, string errors)
    {
        var total = requests.Length > 0 ? requests : DefaultRequests;
        var failed = errors.Length > 0 ? errors : DefaultErrors;
        if (LabelRegex().Match(errors) is { Success: true } label)
        {
            var values = label.Groups[2].Value.Split(',', StringSplitOptions.TrimEntries);
            var pattern = string.Join('|', values)
                .Replace(".", "[.]", StringComparison.Ordinal)
                .Replace("*", ".*", StringComparison.Ordinal);
            var prefix = total.EndsWith('}') ? total[..^1] + "," : total + "{";
            failed = $"{prefix}{label.Groups[1].Value}=~\"{pattern}\"}}";
        }

        return $"sum by (node) (rate({failed}[5m])) / sum by (node) (rate({total}[5m]))";
    }

    [GeneratedRegex(@"^(\w+) *= *([\w*., /-]+)$", RegexOptions.ECMAScript)]
    private static partial Regex LabelRegex();
}
