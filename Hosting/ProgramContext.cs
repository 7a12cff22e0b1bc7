using System.Collections;
using System.Reflection;

namespace ClusterMonitor.Hosting;

/// <summary>A program's surroundings; Program.cs passes in the real ones, tests their own.</summary>
/// <param name="Name">The program's: <c>Seed</c>, <c>NodeAgent</c>, <c>Tui</c>.</param>
/// <param name="Out">For results that scripts read.</param>
/// <param name="Error">For log and errors.</param>
public sealed record ProgramContext(
    string Name,
    TextWriter Out,
    TextWriter Error,
    TimeProvider Time,
    Random Dice,
    IReadOnlyDictionary<string, string> Environment,
    Terminals Terminals)
{
    /// <summary>Reads an answer that somebody types; true: the terminal doesn't show it; null: there is none.</summary>
    public Func<bool, string?> ReadLine { get; init; } = Terminals.ReadLine;

    /// <summary>Cancelled when the program is to end in good order; signals ask for the same.</summary>
    public CancellationToken Stop { get; init; }

    /// <summary>Called when the program has read its settings and begins its work.</summary>
    public Action Ready { get; init; } = () => { };

    /// <summary>The version of the program, as <c>--version</c> prints it.</summary>
    public static string Version { get; } =
        typeof(ProgramContext).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "0.0.0";

    /// <summary>The commit that the program was built from, in 10 digits; empty when that is not known.</summary>
    public static string Commit { get; } = AppContext.GetData("ClusterMonitor.Commit") as string ?? "";

    /// <summary>The program's name among those of other projects: <c>clustermonitor-seed</c>.</summary>
    public string PackageName => $"clustermonitor-{(Name == "NodeAgent" ? "agent" : Name.ToLowerInvariant())}";

    public static ProgramContext OfThisProcess(string name, TimeProvider time, Random dice)
    {
        var environment = System.Environment.GetEnvironmentVariables()
            .Cast<DictionaryEntry>()
            .ToDictionary(
                e => (string)e.Key,
                e => (string?)e.Value ?? "",
                OperatingSystem.IsWindows() ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal);
        var terminals = Terminals.Detect();
        TextWriter output = terminals.Output || !OperatingSystem.IsLinux()
            ? Console.Out
            : new PipedOutput(Console.Out, PipedOutput.ReaderIsGone);
        return new ProgramContext(name, output, Console.Error, time, dice, environment, terminals);
    }

    /// <summary>One line on stderr: the program's name and a text made harmless.</summary>
    public void Complain(string text) => Error.WriteLine($"{Name}: {ControlCharEscaper.Escape(HiddenLogin.In(text))}");
}
