using System.CommandLine;
using System.CommandLine.Parsing;

namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>
/// Validators for command-line values. Each returns an error fragment that starts with "must", or null if the value is valid.
/// </summary>
public static class OptionValidators
{
    /// <summary>Keeps expiry times below <see cref="DateTimeOffset.MaxValue"/>, which is in the year 9999.</summary>
    private const int MaxLifetimeDays = 1_000_000;

    /// <summary>Accepts any non-empty value.</summary>
    public static string? ValidateNotEmpty(string text) => text.Length > 0 ? null : "must not be empty";

    /// <summary>Accepts a port number, where 0 selects an ephemeral port.</summary>
    public static string? ValidatePort(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port <= 65535
            ? null
            : "must be a port between 0 and 65535";

    public static string? ValidateHost(string text) => HostNames.ToAscii(text) is not null ? null : "must be a host name or an IP address";

    public static string? ValidateAddress(string text) => HostPort.TryParse(text, 4053, out _, out var error) ? null : error;

    public static string? ValidateSeedAddress(string text) => HostPort.TryParseSeed(text, 4053, out _, out var error) ? null : error;

    public static string? ValidateNodeName(string text) => NodeName.IsValid(text) ? null : $"must be {NodeName.ExpectedFormat}";

    public static string? ValidateLabel(string text) => LabelParser.TryParse(text, out _, out var error) ? null : error;

    public static string? ValidateDuration(string text) =>
        HoconUnits.TryDuration(text, out var value) && value != Timeout.InfiniteTimeSpan
            ? null
            : HoconUnits.GetMissingUnitError(text) ?? "must be a duration such as 500ms, 10s, 5m, 2h or 1d";

    /// <summary>Validates that a duration can be added to the current time.</summary>
    public static string? ValidateLifetime(string text) =>
        HoconUnits.TryDuration(text, out var value) && value > TimeSpan.FromDays(MaxLifetimeDays)
            ? $"must be at most {MaxLifetimeDays}d"
            : HoconUnits.GetMissingUnitError(text, TimeSpan.FromMinutes(10), TimeSpan.MaxValue) ?? ValidateDuration(text);

    public static string? ValidatePositiveDuration(string text) => ValidateDuration(text)
        ?? (HoconUnits.TryDuration(text, out var value) && value.TotalMilliseconds < 1 ? "must be positive, such as 10m" : null);

    public static Func<string, string?> OneOf(params string[] choices) =>
        text => choices.Contains(text, StringComparer.Ordinal) ? null : $"must be one of {string.Join(", ", choices)}";

    /// <param name="validate">Returns an error message such as "must be positive", or null if the value is valid.</param>
    public static Option<T> WithValidator<T>(this Option<T> option, Func<string, string?> validate)
    {
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && validate(token.Value) is { } error)
            {
                result.AddError($"invalid value \"{token.Value}\" for {option.Name}: {error}");
            }
        });
        return option;
    }

    /// <summary>Accepts only the given values and offers them in shell completion.</summary>
    public static Option<T> WithChoices<T>(this Option<T> option, params string[] choices)
    {
        option.Validators.Add(CreateValidator(option.Name, OneOf(choices)));
        option.CompletionSources.Add(choices);
        return option;
    }

    /// <summary>Creates a validator that checks every value given for an option or argument.</summary>
    /// <param name="name">The option or argument name to use in error messages.</param>
    public static Action<SymbolResult> CreateValidator(string name, Func<string, string?> validate) => result =>
    {
        foreach (var token in result.Tokens.Where(t => t.Type == TokenType.Argument))
        {
            if (validate(token.Value) is { } error)
            {
                result.AddError($"invalid value \"{token.Value}\" for {name}: {error}");
            }
        }
    };
}
