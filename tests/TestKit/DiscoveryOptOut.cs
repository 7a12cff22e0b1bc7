namespace ClusterMonitor.TestKit;

/// <summary>Turns application discovery off, so that an agent under test does not connect to other servers on the machine.</summary>
public static class DiscoveryOptOut
{
    public const string Key = "monitor.agent.discovery";
    public const string Variable = "MONITOR_AGENT_DISCOVERY";

    /// <summary>Returns a copy of the variables in which discovery is off, unless they already set it.</summary>
    public static Dictionary<string, string> CreateEnvironment(Dictionary<string, string>? variables = null)
    {
        var environment = new Dictionary<string, string>(variables ?? []);
        environment.TryAdd(Variable, "off");
        return environment;
    }
}
