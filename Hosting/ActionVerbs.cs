namespace ClusterMonitor.Hosting;

/// <summary>Converts between the action names that users see and the values used in messages, JSON and the audit log.</summary>
public static class ActionVerbs
{
    /// <summary>The wire value of the <c>kill</c> action.</summary>
    public const string KillWireValue = "end";

    /// <summary>The name of the <c>kill</c> action in commands and configuration.</summary>
    public const string KillDisplayName = "kill";

    /// <summary>Returns the wire value for an action name. A wire value is returned unchanged.</summary>
    public static string FromName(string name) => name == KillDisplayName ? KillWireValue : name;

    /// <summary>Returns the name to display for a wire value.</summary>
    public static string ToName(string verb) => verb == KillWireValue ? KillDisplayName : verb;
}
