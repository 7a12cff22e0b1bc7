using System.CommandLine.Parsing;

namespace ClusterMonitor.Hosting;

/// <summary>Checks the values of options. Each returns the fault, to follow "it", or null.</summary>
public static class OptionChecks
{
    /// <summary>Anything but nothing.</summary>
    public static string? Any(string text) => text.Length > 0 ? null : "must not be empty";

    /// <summary>A port; 0 lets the system choose.</summary>
    public static string? Port(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port <= 65535
            ? null
            : "must be a port from 0 to 65535";

    public static string? Host(string text) => HostNames.Ascii(text) is not null ? null : "must be a host name or an IP address";

    public static string? Address(string text) => HostPort.TryParse(text, 4053, out _, out var problem) ? null : problem;

    public static string? Name(string text) => NodeName.IsValid(text) ? null : $"must be {NodeName.Hint}";

    public static string? Label(string text) => Labels.TryParse(text, out _, out var problem) ? null : problem;

    public static string? Duration(string text) =>
        HoconUnits.TryDuration(text, out var value) && value != Timeout.InfiniteTimeSpan
            ? null
            : "must be a duration such as 500ms, 10s, 5m, 2h, 1d";

    /// <summary>Rejects a duration that is a bare number other than 0, which HOCON reads as milliseconds.</summary>
    public static string? DurationUnit(string text) =>
        HoconUnits.TryDuration(text, out var value) && value > TimeSpan.Zero && !char.IsLetter(text.TrimEnd()[^1])
            ? $"needs a unit, such as {text.Trim()}m or {text.Trim()}h"
            : null;

    public static Func<string, string?> OneOf(params string[] words) =>
        text => words.Contains(text, StringComparer.Ordinal) ? null : $"must be one of {string.Join(", ", words)}";

    /// <summary>Checks each value that is given for an option or argument.</summary>
    /// <param name="name">Its name in messages.</param>
    public static Action<SymbolResult> Validator(string name, Func<string, string?> check) => result =>
    {
        foreach (var token in result.Tokens.Where(t => t.Type == TokenType.Argument))
        {
            if (check(token.Value) is { } problem)
            {
                result.AddError($"{name} is \"{token.Value}\"; it {problem}");
            }
        }
    };
}
