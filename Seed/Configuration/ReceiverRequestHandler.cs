using System.Collections.Concurrent;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>Lists the receivers with their destinations and test results. Test results are kept in memory.</summary>
internal sealed class ReceiverRequestHandler(ConfigService config)
{
    private const string Kind = RulesDocument.ReceiversKey;

    private readonly ConcurrentDictionary<string, (string Revision, long TimeMs, string? Error)> _tests = new(StringComparer.Ordinal);

    public ConfigList List(bool disabledOnly, Caller caller)
    {
        var kind = config.FindKind(Kind)!;
        var snapshot = config.Snapshot;
        var fileEntries = kind.GetFileEntries(snapshot);
        var list = config.List(Kind, disabledOnly);
        foreach (var item in list.Items)
        {
            // The host of a secret URL can be a credential. Callers who can test a receiver already see it in the result.
            var redacted = ConfigValueText.ParseBody(item.Body);
            var settings = caller.Has(kind.WritePermission) ? FindSettings(item.Name) : null;
            item.Destination = ReceiverDestination.Describe(redacted, settings ?? redacted);
            if (_tests.TryGetValue(item.Name, out var test) && test.Revision == item.Revision)
            {
                item.TestResult = test.Error is null ? "delivered" : "failed";
                item.TestTimeMs = test.TimeMs;
                item.TestError = caller.Has(kind.WritePermission) ? test.Error ?? "" : "";
            }
        }

        return list;

        HoconObject? FindSettings(string name) =>
            fileEntries.GetValueOrDefault(name) ?? (snapshot.Find(Kind, name) is { } entry ? ConfigService.ReadBody(entry) : null);
    }

    /// <summary>Records the result of a test, and removes the results of deleted receivers.</summary>
    /// <param name="receiver">The entry as it was when the test started.</param>
    /// <param name="error">The failed recipients and their errors, or null if the test succeeded.</param>
    public void RecordTest(ConfigItem receiver, long timeMs, string? error)
    {
        _tests[receiver.Name] = (receiver.Revision, timeMs, error);
        foreach (var name in _tests.Keys.Except(config.List(Kind).Items.Select(item => item.Name)))
        {
            _tests.TryRemove(name, out _);
        }
    }
}
