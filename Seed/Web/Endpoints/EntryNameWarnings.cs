using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Finds the names and labels in a saved rule or maintenance schedule that match no node or check.</summary>
internal static class EntryNameWarnings
{
    public static async Task<IEnumerable<string>> FindAsync(ApiRequest request, string kind, ConfigItem item)
    {
        if (ReadRules(kind, item) is not { } rules || !new UnmatchedNameFinder(rules, []).FindInRules().Any())
        {
            return [];
        }

        try
        {
            var fleet = FleetState.From(await request.AskAsync<FleetFrame>(new FleetPull()).ConfigureAwait(false));
            var checks = await CheckListReader.ReadAsync(new(), pull => request.AskAsync<ChecksFrame>(pull)).ConfigureAwait(false);
            return UnmatchedNameFinder.Create(rules, fleet, checks).FindInRules();
        }
        catch (Exception e) when (e is BadHttpRequestException or AskTimeoutException)
        {
            return [$"cannot verify node and check names: {e.Message}"];
        }
    }

    private static RuleSet? ReadRules(string kind, ConfigItem item)
    {
        if (kind is not (RulesDocument.RulesKey or RulesDocument.MaintenanceKey))
        {
            return null;
        }

        var body = HoconReader.Read(item.Body, item.Name);
        if (kind == RulesDocument.MaintenanceKey)
        {
            return RuleSet.Empty with { MaintenanceSchedules = [RuleSetReader.ReadMaintenance(item.Name, body)] };
        }

        return StoredRuleReader.ReadRule(item.Name, body).Rule is { } rule ? RuleSet.Empty with { Rules = [rule] } : null;
    }
}
