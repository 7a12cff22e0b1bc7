namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>
/// The command line of a process, and where in it the program is named: by the first word, and after an interpreter by the script.
/// A pager, an editor, <c>sudo</c> or a shell that only mentions a program is not that program.
/// </summary>
internal sealed class ProcessCommandLine
{
    private readonly string _text;
    private readonly List<int> _starts = [];
    private readonly bool _isOfWindows;

    private ProcessCommandLine(string text, bool isOfWindows = false) => (_text, _isOfWindows) = (text, isOfWindows);

    /// <summary>
    /// The file, module or class that an interpreter runs, without its folder. Empty for other programs, and unless it is certain which
    /// word that is: all other words are arguments, which may be secret.
    /// </summary>
    public string Script { get; private set; } = "";

    /// <summary>
    /// Reads /proc/PID/cmdline, see proc_pid_cmdline(5): words, each ended by a zero byte; or one text, where a program has put a title in
    /// their place.
    /// </summary>
    public static ProcessCommandLine Parse(ReadOnlySpan<byte> cmdline)
    {
        var words = Encoding.UTF8.GetString(cmdline.TrimEnd("\0 "u8)).Split('\0');
        var line = new ProcessCommandLine(string.Join(' ', words));
        if (line._text.Length > 0)
        {
            line.FindProgram(words[0]);
            line.FindScript(words, Interpreter.Find(words[0]));
        }

        return line;
    }

    /// <summary>
    /// Reads a command line of Windows. There <c>\</c> is as good as <c>/</c>, the ending <c>.exe</c> may be left out, and letter case
    /// is ignored; all of this is so in patterns too.
    /// </summary>
    /// <param name="program">The file that runs, without its folder: the command may name it without quotes, and with blanks.</param>
    public static ProcessCommandLine OfWindows(string commandLine, string program)
    {
        string[] words = [.. WindowsCommandLine.Split(commandLine, program).Select(Plain)];
        var line = new ProcessCommandLine(string.Join(' ', words), isOfWindows: true);
        line.AddName(0, words[0], "");
        line.FindScript(words, Interpreter.FindOnWindows(FileName(words[0])));
        return line;
    }

    /// <summary>
    /// Whether the pattern matches this program: its name with or without its folder, and any number of arguments;
    /// <c>*</c> matches any letters.
    /// </summary>
    public bool Is(string pattern)
    {
        pattern = _isOfWindows ? Plain(pattern) : pattern;
        return _starts.Exists(start => Fits(pattern, _text.AsSpan(start)));
    }

    public override string ToString() => _text;

    // "/usr/sbin/nginx", and in a title the program that wrote it: "nginx: master process /usr/sbin/nginx -g daemon off;".
    private void FindProgram(string word)
    {
        var options = word.IndexOf(" -", StringComparison.Ordinal);
        var colon = word.IndexOf(": ", StringComparison.Ordinal);
        var title = colon < 0 ? "" : word[..colon];
        AddName(0, options < 0 ? word : word[..options], title);
    }

    private void FindScript(string[] words, Interpreter? interpreter)
    {
        if (interpreter is null)
        {
            return;
        }

        var isCertain = true;
        var hasName = true;
        var isNext = false;
        var at = words[0].Length + 1;
        for (var w = 1; w < words.Length; at += words[w].Length + 1, w++)
        {
            var word = words[w];
            if (isNext || !Interpreter.IsOption(word))
            {
                AddName(at, word, "");
                if (hasName && word != interpreter.Before)
                {
                    Script = isCertain && (isNext || interpreter.TakesFile) ? FileName(word) : "";
                    return;
                }

                continue;
            }

            var kind = interpreter.Read(word, out var value);
            if (kind == OptionKind.Program && value < word.Length)
            {
                AddName(at + value, word[value..], "");
                Script = isCertain && hasName ? FileName(word[value..]) : "";
                return;
            }

            if (kind == OptionKind.Code && interpreter.IsShell)
            {
                return;
            }

            isCertain &= kind != OptionKind.Unknown;
            isNext = hasName && kind is OptionKind.Program or OptionKind.End;

            // A program without a file has no name; only its arguments identify it.
            hasName &= kind is not (OptionKind.Code or OptionKind.Input);
            if (kind is OptionKind.Value or OptionKind.Code && value == word.Length && w + 1 < words.Length)
            {
                at += word.Length + 1;
                w++;
            }
        }
    }

    private static string Plain(string text) =>
        $"{text} ".Replace("\"", "").Replace(".exe ", " ", StringComparison.OrdinalIgnoreCase)[..^1].Replace('\\', '/');

    private static string FileName(string path) => path[(path.LastIndexOf('/') + 1)..];

    /// <summary>
    /// A name may be written with its folder, a part of that, or without; of the paths in a title only the program's own counts.
    /// </summary>
    private void AddName(int at, string word, string title)
    {
        _starts.Add(at);
        for (var slash = word.IndexOf('/'); slash >= 0; slash = word.IndexOf('/', slash + 1))
        {
            if (word.AsSpan(slash + 1).StartsWith(title, StringComparison.Ordinal))
            {
                _starts.Add(at + slash + 1);
            }
        }
    }

    // The pattern, then the end or a blank.
    private bool Fits(string pattern, ReadOnlySpan<char> text)
    {
        var p = 0;
        var t = 0;
        var star = -1;
        var mark = 0;
        while (true)
        {
            if (p == pattern.Length && (t == text.Length || text[t] == ' '))
            {
                return true;
            }

            if (p < pattern.Length && pattern[p] == '*')
            {
                star = p++;
                mark = t;
            }
            else if (p < pattern.Length && t < text.Length && IsSame(pattern[p], text[t]))
            {
                p++;
                t++;
            }
            else if (star >= 0 && mark < text.Length)
            {
                // The last star takes one letter more.
                p = star + 1;
                t = ++mark;
            }
            else
            {
                return false;
            }
        }
    }

    private bool IsSame(char a, char b) => a == b || (_isOfWindows && char.ToUpperInvariant(a) == char.ToUpperInvariant(b));
}
