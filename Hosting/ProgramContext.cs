using System.Collections;
using System.Reflection;

namespace ClusterMonitor.Hosting;

/// <summary>The process environment of a program, abstracted so that tests can substitute it.</summary>
/// <param name="Name">The program name, which is the prefix of error messages.</param>
/// <param name="Out">The writer for command output.</param>
/// <param name="Error">The writer for logs and errors.</param>
public sealed record ProgramContext(
    string Name,
    TextWriter Out,
    TextWriter Error,
    TimeProvider Time,
    Random Random,
    IReadOnlyDictionary<string, string> Environment,
    TerminalStatus Terminals)
{
    /// <summary>
    /// Gets the function that reads a line of user input. Passing true disables echo. The function returns null at the end of input.
    /// </summary>
    public Func<bool, string?> ReadLine { get; init; } = TerminalStatus.ReadLine;

    /// <summary>Gets the function that opens standard input, for commands that read a file from it.</summary>
    public Func<Stream> OpenInput { get; init; } = Console.OpenStandardInput;

    /// <summary>Gets a token that requests a graceful shutdown, equivalent to a termination signal.</summary>
    public CancellationToken StopToken { get; init; }

    /// <summary>Gets the callback that is invoked after the program has loaded its settings and is running.</summary>
    public Action OnReady { get; init; } = () => { };

    /// <summary>Gets the program version, as printed by <c>--version</c>.</summary>
    public static string Version { get; } =
        typeof(ProgramContext).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "0.0.0";

    /// <summary>Gets the 10-character hash of the commit that the program was built from, or an empty string if it is unknown.</summary>
    public static string Commit { get; } = AppContext.GetData("ClusterMonitor.Commit") as string ?? "";

    public static ProgramContext FromCurrentProcess(string name, TimeProvider time, Random random)
    {
        var environment = System.Environment.GetEnvironmentVariables()
            .Cast<DictionaryEntry>()
            .ToDictionary(
                e => (string)e.Key,
                e => (string?)e.Value ?? "",
                OperatingSystem.IsWindows() ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal);
        var terminals = TerminalStatus.Detect();
        if (OperatingSystem.IsWindows())
        {
            UseUnicodeOutput(terminals);
        }

        TextWriter output = terminals.IsOutputTerminal || !OperatingSystem.IsLinux()
            ? Console.Out
            : new PipedOutputWriter(Console.Out, PipedOutputWriter.IsStandardOutputClosed);
        return new ProgramContext(name, output, Console.Error, time, random, environment, terminals);
    }

    /// <summary>Returns the size of the terminal. <c>COLUMNS</c> and <c>LINES</c> take precedence, and the default is 80x24.</summary>
    public (int Columns, int Rows) GetTerminalSize()
    {
        var (columns, rows) = Terminals.GetSize();
        return (GetDimension("COLUMNS", columns, 80), GetDimension("LINES", rows, 24));

        int GetDimension(string variable, int reported, int defaultValue)
        {
            if (int.TryParse(Environment.GetValueOrDefault(variable), CultureInfo.InvariantCulture, out var value) && value > 0)
            {
                return value;
            }

            return reported > 0 ? reported : defaultValue;
        }
    }

    /// <summary>Writes a message to stderr, prefixed with the program name.</summary>
    public void WriteError(string text) => Error.WriteLine(string.Join(Error.NewLine, FormatError(text)));

    /// <summary>Redacts credentials and escapes control characters. Only a terminal gets more than one line.</summary>
    internal List<string> FormatError(string text) => WrapForError($"{Name}: {ControlCharEscaper.Escape(HiddenLogin.In(text))}");

    /// <summary>Writes a sentence to stderr, so that scripts can capture a link, token or command from stdout.</summary>
    public void WriteRemark(string text) => Error.WriteLine(string.Join(Error.NewLine, WrapForError(ControlCharEscaper.Escape(text))));

    private List<string> WrapForError(string message) => Terminals is { IsOutputTerminal: true, IsErrorTerminal: true }
        ? LineFitter.Wrap(message, GetTerminalSize().Columns)
        : [message];

    /// <summary>
    /// Writes UTF-16 to a console and UTF-8 to a file or pipe, instead of using the console's code page. Unlike UTF-8, selecting UTF-16
    /// does not change the code page that the shell is left with.
    /// </summary>
    private static void UseUnicodeOutput(TerminalStatus terminals)
    {
        Console.OutputEncoding = Encoding.Unicode;
        if (!terminals.IsOutputTerminal)
        {
            Console.SetOut(new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true });
        }

        if (!terminals.IsErrorTerminal)
        {
            Console.SetError(new StreamWriter(Console.OpenStandardError()) { AutoFlush = true });
        }
    }
}
