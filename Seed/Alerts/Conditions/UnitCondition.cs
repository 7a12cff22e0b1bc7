using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Conditions;

/// <summary>
/// <c>unit = nginx.service</c>: a unit of systemd, or a service of Windows, does not run. The seed asks agents to watch it.
/// </summary>
/// <param name="Written">The name as the rule spells it.</param>
internal sealed record UnitCondition(string Unit, string Written)
    : ThresholdCondition(
        ActiveMetric,
        new KeyedPatterns([KeyValuePair.Create(UnitAttribute, new Patterns([Unit]))]),
        Sum: false,
        Above: false,
        Threshold: 1,
        Clear: 1)
{
    public const string ActiveMetric = "systemd.unit.active";
    public const string UnitAttribute = "unit";

    public override string DefaultText => $"{{node}}: {Written} does not run";

    public override string ClearText => $"{{node}}: {Written} runs again";

    public static new UnitCondition Read(ConfigBlock fields)
    {
        var unit = fields.Text("unit");
        if (unit.Length is 0 or > 255 || unit != unit.Trim() || unit.Any(c => char.IsControl(c) || c is '*' or '?' or '!'))
        {
            throw fields.Problem("unit", "must be the name of a unit of systemd, such as nginx.service, or of a service of Windows");
        }

        // Agents on Windows take the ending away again.
        return new UnitCondition(unit.Contains('.', StringComparison.Ordinal) ? unit : unit + ".service", unit);
    }
}
