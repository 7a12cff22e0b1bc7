namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>
/// Parses a process command line to locate the program name. The name is the first argument, or the script name if the process is an
/// interpreter. A process such as a pager, editor, <c>sudo</c> or shell does not match a program that only appears in its arguments.
/// </summary>
internal sealed class ProcessCommandLine
{
    private readonly string _text;
    private readonly List<int> _nameOffsets = [];

    private ProcessCommandLine(string[] arguments, bool isWindows = false)
    {
        _text = string.Join(' ', arguments);
        Arguments = arguments;
        IsWindows = isWindows;
    }

    /// <summary>Gets the arguments, which can contain secrets. The first one is the executable or a custom process title.</summary>
    public string[] Arguments { get; }

    public bool IsWindows { get; }

    public bool IsEmpty => _text.Length == 0;

    /// <summary>Gets the interpreter that the process runs, or null.</summary>
    public Interpreter? Interpreter { get; private set; }

    /// <summary>
    /// Gets the file, module or class that an interpreter runs. The value is empty for other programs and for ambiguous command lines,
    /// because other arguments can contain secrets.
    /// </summary>
    public string ScriptPath { get; private set; } = "";

    /// <summary>Gets <see cref="ScriptPath"/> without its directory.</summary>
    public string Script => GetFileName(ScriptPath);

    /// <summary>Gets the arguments that follow the script.</summary>
    public string[] ScriptArguments { get; private set; } = [];

    /// <summary>Gets whether an interpreter runs code that is given as an argument.</summary>
    public bool HasInlineCode { get; private set; }

    public static string GetFileName(string path) => path[(path.LastIndexOf('/') + 1)..];

    /// <summary>
    /// Parses /proc/PID/cmdline, which contains NUL-terminated arguments or a custom process title. See proc_pid_cmdline(5).
    /// </summary>
    public static ProcessCommandLine Parse(ReadOnlySpan<byte> cmdline)
    {
        var arguments = Encoding.UTF8.GetString(cmdline.TrimEnd("\0 "u8)).Split('\0');
        var line = new ProcessCommandLine(arguments);
        if (!line.IsEmpty)
        {
            line.FindProgram(arguments[0]);
            line.FindScript(arguments, Interpreter.Find(arguments[0]));
        }

        return line;
    }

    /// <summary>
    /// Parses a Windows command line. Matching ignores case and the <c>.exe</c> extension, and treats <c>\</c> and <c>/</c> as equivalent.
    /// </summary>
    /// <param name="program">
    /// The executable's file name, which is needed because the command line can contain an unquoted path with spaces.
    /// </param>
    public static ProcessCommandLine ParseWindows(string commandLine, string program)
    {
        string[] arguments = [.. WindowsCommandLineParser.Split(commandLine, program).Select(NormalizeWindowsText)];
        var line = new ProcessCommandLine(arguments, isWindows: true);
        line.AddNameOffsets(0, arguments[0], "");
        line.FindScript(arguments, Interpreter.FindOnWindows(GetFileName(arguments[0])));
        return line;
    }

    /// <summary>
    /// Determines whether a pattern matches the program name, with or without its directory, followed by any arguments. <c>*</c> matches
    /// any sequence of characters.
    /// </summary>
    public bool Matches(string pattern)
    {
        if (IsWindows)
        {
            pattern = NormalizeWindowsText(pattern);
        }

        return _nameOffsets.Exists(start => MatchesPrefix(pattern, _text.AsSpan(start)));
    }

    public override string ToString() => _text;

    // Handles both a path such as "/usr/sbin/nginx" and a title such as "nginx: master process /usr/sbin/nginx -g daemon off;".
    private void FindProgram(string argument)
    {
        var optionsIndex = argument.IndexOf(" -", StringComparison.Ordinal);
        var colonIndex = argument.IndexOf(": ", StringComparison.Ordinal);
        var title = colonIndex < 0 ? "" : argument[..colonIndex];
        AddNameOffsets(0, optionsIndex < 0 ? argument : argument[..optionsIndex], title);
    }

    private void FindScript(string[] arguments, Interpreter? interpreter)
    {
        Interpreter = interpreter;
        if (interpreter is null)
        {
            return;
        }

        var isUnambiguous = true;
        var hasName = true;
        var isNextProgram = false;
        var offset = arguments[0].Length + 1;
        for (var w = 1; w < arguments.Length; offset += arguments[w].Length + 1, w++)
        {
            var argument = arguments[w];
            if (isNextProgram || !Interpreter.IsOption(argument))
            {
                AddNameOffsets(offset, argument, "");
                if (hasName && argument != interpreter.Subcommand)
                {
                    ScriptPath = isUnambiguous && (isNextProgram || interpreter.HasPositionalScript) ? argument : "";
                    ScriptArguments = arguments[(w + 1)..];
                    return;
                }

                continue;
            }

            var kind = interpreter.ParseOption(argument, out var valueIndex);
            if (kind == OptionKind.Program && valueIndex < argument.Length)
            {
                AddNameOffsets(offset + valueIndex, argument[valueIndex..], "");
                ScriptPath = isUnambiguous && hasName ? argument[valueIndex..] : "";
                ScriptArguments = arguments[(w + 1)..];
                return;
            }

            HasInlineCode |= kind == OptionKind.Code;
            if (kind == OptionKind.Code && interpreter.IsShell)
            {
                return;
            }

            isUnambiguous &= kind != OptionKind.Unknown;
            isNextProgram = hasName && kind is OptionKind.Program or OptionKind.EndOfOptions;

            // Inline code and standard input have no script name, so only the arguments identify the program.
            hasName &= kind is not (OptionKind.Code or OptionKind.StandardInput);
            if (kind is OptionKind.Value or OptionKind.Code && valueIndex == argument.Length && w + 1 < arguments.Length)
            {
                offset += argument.Length + 1;
                w++;
            }
        }
    }

    private static string NormalizeWindowsText(string text) =>
        $"{text} ".Replace("\"", "").Replace(".exe ", " ", StringComparison.OrdinalIgnoreCase)[..^1].Replace('\\', '/');

    /// <summary>
    /// Records each offset at which a pattern can start, so that a name matches with a full path, a partial path or no path. In a process
    /// title, only the program's own path is considered.
    /// </summary>
    private void AddNameOffsets(int offset, string argument, string title)
    {
        _nameOffsets.Add(offset);
        for (var slash = argument.IndexOf('/'); slash >= 0; slash = argument.IndexOf('/', slash + 1))
        {
            if (argument.AsSpan(slash + 1).StartsWith(title, StringComparison.Ordinal))
            {
                _nameOffsets.Add(offset + slash + 1);
            }
        }
    }

    // The match must end at a space or at the end of the text.
    private bool MatchesPrefix(string pattern, ReadOnlySpan<char> text)
    {
        var patternIndex = 0;
        var textIndex = 0;
        var lastStarIndex = -1;
        var backtrackIndex = 0;
        while (true)
        {
            if (patternIndex == pattern.Length && (textIndex == text.Length || text[textIndex] == ' '))
            {
                return true;
            }

            if (patternIndex < pattern.Length && pattern[patternIndex] == '*')
            {
                lastStarIndex = patternIndex++;
                backtrackIndex = textIndex;
            }
            else if (patternIndex < pattern.Length && textIndex < text.Length && CharsEqual(pattern[patternIndex], text[textIndex]))
            {
                patternIndex++;
                textIndex++;
            }
            else if (lastStarIndex >= 0 && backtrackIndex < text.Length)
            {
                // Backtrack so that the last star consumes one more character.
                patternIndex = lastStarIndex + 1;
                textIndex = ++backtrackIndex;
            }
            else
            {
                return false;
            }
        }
    }

    private bool CharsEqual(char a, char b) => a == b || (IsWindows && char.ToUpperInvariant(a) == char.ToUpperInvariant(b));
}
