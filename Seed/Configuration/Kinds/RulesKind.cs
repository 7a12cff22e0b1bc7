using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Kinds;

internal sealed class RulesKind(AlertingConfigService files) : IConfigKind
{
    private readonly Lazy<Dictionary<string, HoconObject>> _defaults =
        new(() => RulesDocument.GetBlocks(DefaultRules.Document, RulesDocument.RulesKey));

    public string Name => RulesDocument.RulesKey;

    public Permission ReadPermission => Permission.Read;

    public Permission WritePermission => Permission.Configure;

    public IReadOnlyDictionary<string, HoconObject> DefaultEntries => _defaults.Value;

    public IEnumerable<string> DestinationKeys => [];

    /// <summary>Returns the names of all rules, including default and disabled rules.</summary>
    public static IEnumerable<string> GetRuleNames(RulesDocument file, ConfigSnapshot snapshot) =>
        RulesDocument.GetBlocks(file.Root, RulesDocument.RulesKey).Keys.Concat(snapshot.GetAll(RulesDocument.RulesKey).Keys);

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) => files.ReadRulesDocument().Rules;

    public bool IsSecret(HoconObject body, IReadOnlyList<string> path) => false;

    public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        if (body is null)
        {
            return KindHelpers.CreateChange(Name, name, null);
        }

        if (body.Find(["metric"]) is HoconScalar { IsNull: false } metric && body.IsEnabled()
            && RuleLinter.GetMetricNameError(metric.Text) is { } error)
        {
            throw new ConfigBlock(body, HoconPath.Render([Name, name])).CreateError("metric", error);
        }

        var (rule, warnings) = StoredRuleReader.ReadRule(name, body);
        if (warnings.FirstOrDefault(warning => warning.IsError) is { } misleading)
        {
            throw new HoconException(misleading.Origin, misleading.Text)
            {
                Detail = misleading.Detail.Replace("the value ", "", StringComparison.Ordinal),
            };
        }

        if ((rule ?? StoredRuleReader.ReadRule(name, body.WithoutEnabledKey()).Rule) is { Remediation: not null })
        {
            KindHelpers.RequireRunActions(caller, "remediate");
        }

        var unknownNames = RuleLinter.LintRuleNames(
            RulesDocument.Wrap(Name, name, body), GetRuleNames(files.ReadRulesDocument(), snapshot));
        var fieldWarnings = warnings.Concat(unknownNames)
            .Select(w => new FieldWarning { Text = w.Text, Field = ConfigFields.GetFieldPath(body, w.Origin), Detail = w.Detail })
            .ToImmutableArray();
        return KindHelpers.CreateChange(Name, name, body, fieldWarnings.Select(w => w.Text)) with { FieldWarnings = fieldWarnings };
    }
}
