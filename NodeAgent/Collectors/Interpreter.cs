namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Specifies how an interpreter option affects the arguments that follow it.</summary>
internal enum OptionKind
{
    /// <summary>The option is not recognized. It may consume the next argument, so later arguments are ambiguous.</summary>
    Unknown,

    /// <summary>The option takes no value, or its value is part of the same argument.</summary>
    Flag,

    /// <summary>The option takes a value in the same argument or the next one.</summary>
    Value,

    /// <summary>The option's value is inline code, and all remaining arguments are passed to that code.</summary>
    Code,

    /// <summary>The program is read from standard input, and all remaining arguments are passed to it.</summary>
    StandardInput,

    /// <summary>The option's value is the file, module or class to run.</summary>
    Program,

    /// <summary>The next argument is the program, even if it looks like an option.</summary>
    EndOfOptions,
}

/// <summary>Describes the documented options of an interpreter, which are used to locate the script in its command line.</summary>
internal sealed class Interpreter
{
    private static readonly Interpreter Shell = new()
    {
        IsShell = true,
        FlagOptions = "abefhiklmnpruvxBCEHP",
        TrailingValueOptions = "oO",
        StandardInputOptions = "s",
        InlineCodeOptions = "c",
        LongOptions = CreateOptionTable(
            flags: "--login --noediting --noprofile --norc --posix --restricted --verbose",
            values: "--rcfile --init-file"),
    };

    private static readonly Interpreter Python = new()
    {
        FlagOptions = "3bBdEiIJOPqRsStuUvx",
        ValueOptions = "QWX",
        InlineCodeOptions = "c",
        ProgramOptions = "m",
        LongOptions = CreateOptionTable(values: "--check-hash-based-pycs"),
    };

    private static readonly Interpreter Node = new()
    {
        InlineCodeOptions = "ep",
        ValueOptions = "rC",
        LongOptions = CreateOptionTable(
            flags: "--abort-on-uncaught-exception --enable-source-maps --experimental-modules --experimental-strip-types --expose-gc "
                + "--expose_gc --inspect --inspect-brk --no-deprecation --no-warnings --pending-deprecation --preserve-symlinks "
                + "--preserve-symlinks-main --prof --throw-deprecation --trace-deprecation --trace-uncaught --trace-warnings "
                + "--use-bundled-ca --use-openssl-ca --watch",
            values: "--conditions --env-file --experimental-loader --import --loader --require --title",
            code: "--eval --print -pe"),
    };

    private static readonly Interpreter Lua = new()
    {
        // Lua accepts a script after -e, so -e is treated as an ordinary value option.
        FlagOptions = "ivEW",
        ValueOptions = "elj",
        AttachedValueOptions = "O",
    };

    private static readonly Dictionary<string, Interpreter> KnownInterpreters = new(StringComparer.Ordinal)
    {
        ["sh"] = Shell,
        ["ash"] = Shell,
        ["dash"] = Shell,
        ["bash"] = Shell,
        ["ksh"] = Shell,
        ["zsh"] = Shell,
        ["python"] = Python,
        ["pythonw"] = Python,
        ["platform-python"] = Python,
        ["pypy"] = Python,
        ["node"] = Node,
        ["nodejs"] = Node,
        ["lua"] = Lua,
        ["luajit"] = Lua,
        ["perl"] = new()
        {
            // Digits are included because they are the values of -0 and -l. The -x flag is omitted because an x can also be part of a
            // value, as in -0xFF.
            FlagOptions = "0123456789acdfglnpsStTuUwWX",
            ValueOptions = "I",
            AttachedValueOptions = "CDFimMV:",
            InlineCodeOptions = "eE",
        },
        ["ruby"] = new()
        {
            FlagOptions = "0123456789acdlnpsSTUvwWy",
            ValueOptions = "CEIrX",
            AttachedValueOptions = "Fi:",
            InlineCodeOptions = "e",
            LongOptions = CreateOptionTable(flags: "--debug --jit --verbose --yjit"),
        },
        ["php"] = new()
        {
            FlagOptions = "CeHnqw",
            ValueOptions = "cdSt",
            InlineCodeOptions = "rBRE",
            ProgramOptions = "f",
            LongOptions = CreateOptionTable(input: "--"),
        },
        ["java"] = new()
        {
            // These prefixes cover options such as -Xmx1g, -Dkey=value, -agentlib, -ea, -da, -javaagent, -server, -verbose:gc and -client.
            AttachedValueOptions = "XDaedjsvc",
            LongOptions = CreateOptionTable(
                flags: "--enable-preview --show-version",
                values: "-cp -classpath --class-path -p --module-path --upgrade-module-path --add-modules --limit-modules --add-reads "
                    + "--add-exports --add-opens --patch-module --enable-native-access --source",
                program: "-jar -m --module"),
        },
        ["dotnet"] = new()
        {
            FlagOptions = "d",
            Subcommand = "exec",
            LongOptions = CreateOptionTable(
                flags: "--diagnostics",
                values: "--additionalprobingpath --additional-deps --depsfile --fx-version --roll-forward --runtimeconfig"),
        },
        ["mono"] = new() { LongOptions = CreateOptionTable(flags: "--debug --server --desktop", values: "--config") },
        ["busybox"] = new(),

        // Rscript executes "R --no-echo --no-restore --file=report.R --args …".
        ["R"] = new()
        {
            HasPositionalScript = false,
            FlagOptions = "q",
            InlineCodeOptions = "e",
            ProgramOptions = "f",
            LongOptions = CreateOptionTable(
                flags: "--interactive --no-echo --no-environ --no-init-file --no-restore --no-save --no-site-file --quiet --silent --slave "
                    + "--vanilla",
                program: "--file",
                input: "--args"),
        },
    };

    /// <summary>
    /// Gets a value indicating whether the interpreter is a shell. Words in the command string after <c>-c</c> are not treated as program
    /// names.
    /// </summary>
    public bool IsShell { get; private init; }

    /// <summary>Gets a value indicating whether the first non-option argument is the program.</summary>
    public bool HasPositionalScript { get; private init; } = true;

    /// <summary>Gets an optional subcommand that can precede the program.</summary>
    public string? Subcommand { get; private init; }

    private string FlagOptions { get; init; } = "";

    // These options take their value from the rest of the argument or from the next argument.
    private string ValueOptions { get; init; } = "";

    // These options take the next argument as their value. Shells differ in how they treat additional letters after such an option in the
    // same argument.
    private string TrailingValueOptions { get; init; } = "";

    // These options take an optional value from the rest of the same argument.
    private string AttachedValueOptions { get; init; } = "";

    private string InlineCodeOptions { get; init; } = "";

    private string StandardInputOptions { get; init; } = "";

    private string ProgramOptions { get; init; } = "";

    private Dictionary<string, OptionKind> LongOptions { get; init; } = [];

    /// <summary>
    /// Returns the interpreter for an executable path, ignoring its directory and version suffix, or null if it is not a known interpreter.
    /// </summary>
    public static Interpreter? Find(string command) => command.Contains(' ', StringComparison.Ordinal)
        ? null // A space indicates a custom process title.
        : KnownInterpreters.GetValueOrDefault(command[(command.LastIndexOf('/') + 1)..].TrimEnd("0123456789.".ToCharArray()));

    /// <summary>Returns the interpreter for a Windows executable, ignoring case.</summary>
    /// <param name="fileName">The file name without its directory or <c>.exe</c> extension.</param>
    public static Interpreter? FindOnWindows(string fileName) => Find(fileName) ?? Find(fileName.ToLowerInvariant());

    public static bool IsOption(string argument) => argument.Length > 0 && argument[0] is '-' or '+' or '@';

    /// <summary>Classifies an option.</summary>
    /// <param name="argument">A single option, or several short options after one dash.</param>
    /// <param name="valueIndex">
    /// Receives the index of the value within the argument, or the argument's length if the value is the next argument.
    /// </param>
    public OptionKind ParseOption(string argument, out int valueIndex)
    {
        valueIndex = argument.Length;
        if (LongOptions.TryGetValue(argument, out var kind))
        {
            return kind;
        }

        if (argument is "-")
        {
            return OptionKind.StandardInput;
        }

        if (argument.StartsWith("--", StringComparison.Ordinal))
        {
            var separatorIndex = argument.IndexOf('=', StringComparison.Ordinal);
            valueIndex = separatorIndex < 0 ? argument.Length : separatorIndex + 1;
            return argument.Length == 2 ? OptionKind.EndOfOptions
                : separatorIndex < 0 ? OptionKind.Unknown
                : LongOptions.GetValueOrDefault(argument[..separatorIndex], OptionKind.Flag) is var optionKind and not OptionKind.Value
                    ? optionKind
                : OptionKind.Flag;
        }

        return argument[0] == '-' || (IsShell && argument[0] == '+') ? ParseShortOptions(argument, out valueIndex) : OptionKind.Unknown;
    }

    private OptionKind ParseShortOptions(string argument, out int valueIndex)
    {
        valueIndex = argument.Length;
        if (IsShell && argument.Contains('c', StringComparison.Ordinal))
        {
            return OptionKind.Code;
        }

        for (var i = 1; i < argument.Length; i++)
        {
            var letter = argument[i];
            if (FlagOptions.Contains(letter, StringComparison.Ordinal))
            {
                continue;
            }

            valueIndex = i + 1;
            return AttachedValueOptions.Contains(letter, StringComparison.Ordinal) ? OptionKind.Flag
                : InlineCodeOptions.Contains(letter, StringComparison.Ordinal) ? OptionKind.Code
                : ProgramOptions.Contains(letter, StringComparison.Ordinal) ? OptionKind.Program
                : StandardInputOptions.Contains(letter, StringComparison.Ordinal) ? OptionKind.StandardInput
                : ValueOptions.Contains(letter, StringComparison.Ordinal)
                    || (valueIndex == argument.Length && TrailingValueOptions.Contains(letter, StringComparison.Ordinal)) ? OptionKind.Value
                : OptionKind.Unknown;
        }

        return OptionKind.Flag;
    }

    private static Dictionary<string, OptionKind> CreateOptionTable(
        string flags = "", string values = "", string code = "", string program = "", string input = "")
    {
        (string Options, OptionKind Kind)[] groups =
        [
            (flags, OptionKind.Flag), (values, OptionKind.Value), (code, OptionKind.Code), (program, OptionKind.Program),
            (input, OptionKind.StandardInput),
        ];
        return groups
            .SelectMany(a => a.Options.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(argument => (argument, a.Kind)))
            .ToDictionary(StringComparer.Ordinal);
    }
}
