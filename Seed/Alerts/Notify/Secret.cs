namespace ClusterMonitor.Seed.Alerts.Notify;

/// <summary>
/// The place of a secret: <c>env:NAME</c> or <c>file:/PATH</c>. It never holds the value, so it may be printed;
/// the value is looked up for each attempt, so that a changed one needs no restart.
/// </summary>
internal sealed record Secret(string Place)
{
    public const string Hint = "env:NAME or file:/PATH, so that the secret itself is in no file that people copy";
    private const string Variable = "env:";
    private const string File = "file:";
    private const int Longest = 65_536;

    /// <summary>The file that holds it; null when a variable does.</summary>
    public string? InFile => Place.StartsWith(File, StringComparison.Ordinal) ? Place[File.Length..] : null;

    public static Secret? TryParse(string text) =>
        (text.StartsWith(Variable, StringComparison.Ordinal) && text.Length > Variable.Length)
        || (text.StartsWith(File, StringComparison.Ordinal) && Path.IsPathFullyQualified(text[File.Length..]))
            ? new Secret(text)
            : null;

    /// <summary>Looks the value up. Line ends behind it, as editors leave them in files, do not count.</summary>
    /// <exception cref="SecretException">It is not there; the message names the place.</exception>
    public string Read(Func<string, string?> environment)
    {
        var value = InFile is { } path ? ReadFile(path)
            : environment(Place.StartsWith(Variable, StringComparison.Ordinal) ? Place[Variable.Length..] : Place);
        value = value?.TrimEnd('\r', '\n');
        return string.IsNullOrEmpty(value)
            ? throw new SecretException($"{Place} holds no secret: set it where the seed runs")
            : value;
    }

    private string ReadFile(string path)
    {
        try
        {
            var text = TextFile.Read(path, Longest) ?? throw new SecretException($"{Place} is too long to be a secret");
            return text.Contains(TextFile.Unreadable, StringComparison.Ordinal)
                ? throw new SecretException($"{Place} holds letters that are not in UTF-8")
                : text;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new SecretException($"{Place} can't be read: {(e is UnauthorizedAccessException ? "permission denied" : e.Message)}");
        }
    }
}

internal sealed class SecretException(string message) : Exception(message);
