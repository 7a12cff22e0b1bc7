namespace ClusterMonitor.Messages;

/// <summary>Compares product versions.</summary>
public static class Release
{
    /// <summary>Determines whether two versions differ in their major or minor number. The patch number is ignored.</summary>
    /// <param name="one">The first version, such as <c>0.2.0</c>.</param>
    /// <param name="other">The second version. If either version cannot be parsed, the result is false.</param>
    public static bool Differs(string one, string other) =>
        one != other && Version.TryParse(one, out var a) && Version.TryParse(other, out var b) && (a.Major, a.Minor) != (b.Major, b.Minor);
}
