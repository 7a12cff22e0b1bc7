using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>The names of all config kinds, for commands that run while the seed is stopped and therefore cannot create the kinds.</summary>
internal static class ConfigKindCatalog
{
    public static readonly ImmutableArray<string> Names =
    [
        ApiToken.Kind, BoardFormat.Kind, ChecksFile.Kind, ListenersKind.Kind, NodeLabelsKind.Kind, RulesDocument.MaintenanceKey,
        RulesDocument.ReceiversKey, RulesDocument.RoutesKey, RulesDocument.RulesKey, SecondFactor.Kind, SharedKinds.Incidents,
        SharedKinds.Outputs, SharedKinds.SeedSettings, SharedKinds.Settings, SharedKinds.StatusPages, User.Kind, WallLink.Kind,
        ScrapeTargetCatalog.Kind,
    ];

    /// <summary>The kinds that can be written. Each follows the kinds to which its entries can refer.</summary>
    public static readonly ImmutableArray<string> Writable =
    [
        SharedKinds.Settings, ListenersKind.Kind, SharedKinds.Outputs, User.Kind, ApiToken.Kind, NodeLabelsKind.Kind, ChecksFile.Kind,
        ScrapeTargetCatalog.Kind, RulesDocument.RulesKey, RulesDocument.ReceiversKey, RulesDocument.RoutesKey, BoardFormat.Kind,
        WallLink.Kind, SharedKinds.StatusPages, RulesDocument.MaintenanceKey, SharedKinds.Incidents,
    ];

    /// <summary>Listeners belong to one seed, and applying an old export of the incidents would reopen those resolved since.</summary>
    public static bool IsExportedByDefault(string kind) =>
        Writable.Contains(kind) && kind is not (ListenersKind.Kind or SharedKinds.Incidents);
}
