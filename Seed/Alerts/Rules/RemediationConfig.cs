namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>The action that a rule tries before people are notified.</summary>
/// <param name="Verb">As in <see cref="AllowedAction"/>.</param>
/// <param name="WaitMs">Time for the alert to end after it.</param>
/// <param name="MostInAnHour">On one node.</param>
internal sealed record RemediationConfig(string Verb, string Target, long WaitMs, int MostInAnHour)
{
    private static readonly string[] Verbs = ["restart", "start", "stop", "run"];

    /// <summary>People may leave out the suffix of a service.</summary>
    public bool IsAbout(string target) => target == Target || target + ".service" == Target || target == Target + ".service";

    /// <exception cref="HoconException">It is malformed.</exception>
    public static RemediationConfig? Read(ConfigBlock fields)
    {
        var wait = fields.Time("repair-wait", 60_000);
        var most = fields.Integer("repair-limit", 3, least: 1, most: 60);
        return fields.OptionalText("repair") is not { } text ? null
            : text.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var verb, var target] && Verbs.Contains(verb)
                ? new RemediationConfig(verb, target, wait, most)
                : throw fields.Wrong("repair", $"{string.Join(", ", Verbs)}, and a target: restart nginx.service");
    }
}
