using System.Text.RegularExpressions;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>Validates the alert that resolves an incident. An incident that is linked to an unknown alert would stay open.</summary>
internal static partial class LinkedAlert
{
    public const string ExpectedFormat = "the ID of an alert or alert group, as shown by `clustermonitor alert list`";

    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    public static bool IsValidId(string id) => IdRegex().IsMatch(id);

    /// <param name="id">The alert ID, or an empty string if the incident has no alert.</param>
    /// <exception cref="UserError">The alert does not exist.</exception>
    public static async Task EnsureExistsAsync(string id, ICanTell router)
    {
        if (id.Length == 0)
        {
            return;
        }

        var response = await router.Ask<IMessage>(new AlertsQuery { Id = id, ToMs = long.MaxValue }, QueryTimeout).ConfigureAwait(false);
        if (response is QueryRefused refusal)
        {
            throw new QueryRefusedException(refusal);
        }

        if (!IsValidId(id) || response is not AlertsResponse { Alerts.Count: > 0 })
        {
            throw UserError.ForField("alert", $"must be {ExpectedFormat}");
        }
    }

    [GeneratedRegex(@"^[ai][0-9]+\z")]
    private static partial Regex IdRegex();
}
