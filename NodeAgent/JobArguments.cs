namespace ClusterMonitor.NodeAgent;

/// <summary>Separates the arguments of <c>NodeAgent job</c> from those of the command that it runs.</summary>
internal static class JobArguments
{
    private static readonly Dictionary<string, Func<string, string?>> ValueOptions = new(StringComparer.Ordinal)
    {
        ["--config"] = OptionChecks.Any,
        ["--data"] = OptionChecks.Any,
        ["--log-level"] = OptionChecks.OneOf(ProgramLogging.Levels.ToArray()),
    };

    /// <summary>
    /// Inserts <c>--</c> before the command, and keeps the last valid value of each option. The parser would otherwise take the command's
    /// options as its own, and reject a repeated option. Arguments of other verbs are returned unchanged.
    /// </summary>
    public static string[] Normalize(string[] args, Action<string> warn)
    {
        var (options, warnings) = (new Dictionary<string, string>(StringComparer.Ordinal), new List<string>());
        var own = new List<string>();
        var words = 0;
        var next = 0;
        for (; next < args.Length && args[next] != "--"; next++)
        {
            var parts = args[next].Split(['=', ':'], 2);
            if (ValueOptions.TryGetValue(parts[0], out var check))
            {
                var value = parts.Length > 1 ? parts[1] : next + 1 < args.Length && args[next + 1] != "--" ? args[++next] : "";
                if (check(value) is { } problem)
                {
                    warnings.Add($"ignoring {parts[0]}: it {problem}");
                }
                else
                {
                    options[parts[0]] = value;
                }
            }
            else if (args[next] == "--forget")
            {
                own.Add(args[next]);
            }
            else if (IsOption(args[next]) || words == 2)
            {
                break;
            }
            else
            {
                // The verb, then the name.
                own.Add(args[next]);
                words++;
            }
        }

        if (own is not ["job", ..])
        {
            return args;
        }

        warnings.ForEach(warn);
        string[] separator = next < args.Length && !IsOption(args[next]) ? ["--"] : [];
        return ["job", .. options.SelectMany(o => new[] { o.Key, o.Value }), .. own.Skip(1), .. separator, .. args[next..]];
    }

    /// <summary>The number of leading <c>NAME=value</c> arguments, as in env(1). The last argument is never one.</summary>
    public static int CountAssignments(string[] command) => command.SkipLast(1).TakeWhile(IsAssignment).Count();

    /// <summary>Whether the word starts a command: an assignment, a path, or an executable in PATH.</summary>
    public static bool StartsCommand(string word, IReadOnlyDictionary<string, string> environment)
    {
        if (IsAssignment(word) || Path.IsPathRooted(word) || word is ['.', '/' or '\\', ..] or ['.', '.', '/' or '\\', ..])
        {
            return true;
        }

        if (OperatingSystem.IsWindows())
        {
            var path = environment.FirstOrDefault(v => v.Key.Equals("PATH", StringComparison.OrdinalIgnoreCase)).Value;
            return $".;{path}".Split(';').Select(folder => Path.Combine(folder, word)).Any(f => File.Exists(f) || File.Exists($"{f}.exe"));
        }

        var folders = word.Contains('/', StringComparison.Ordinal) ? "." : environment.GetValueOrDefault("PATH", "/bin:/usr/bin");
        return folders.Split(':').Select(folder => Path.Combine(folder, word)).Any(IsExecutable);
    }

    private static bool IsExecutable(string file)
    {
        try
        {
            return File.Exists(file)
                && FileModes.Grants(file, UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A broken link, or one into a folder that this user cannot search.
            return false;
        }
    }

    private static bool IsOption(string word) => word is "-h" or "-?" || word.StartsWith("--", StringComparison.Ordinal);

    private static bool IsAssignment(string word) => word.IndexOfAny(['=', '/', '\\']) is > 0 and var end && word[end] == '=';
}
