namespace ClusterMonitor.NodeAgent.Cli;

/// <summary>Separates the arguments of <c>agent job</c> from the arguments of the wrapped command.</summary>
internal static class JobArgumentParser
{
    private static readonly string[] CommandPath = ["agent", "job"];

    private static readonly Dictionary<string, Func<string, string?>> ValidatorsByOption = new(StringComparer.Ordinal)
    {
        ["--config"] = OptionValidators.ValidateNotEmpty,
        ["--data"] = OptionValidators.ValidateNotEmpty,
        ["--log-level"] = OptionValidators.OneOf(LogFormatter.LevelNames.ToArray()),
    };

    /// <summary>
    /// Inserts <c>--</c> before the wrapped command and keeps the last valid value of each option. Otherwise, the parser would consume the
    /// wrapped command's options and reject repeated options. Arguments for other subcommands are returned unchanged.
    /// </summary>
    /// <param name="acceptsShortForm">Whether <c>job</c> stands for <c>agent job</c>, as it does in the agent program.</param>
    public static string[] Normalize(string[] args, Action<string> warn, bool acceptsShortForm)
    {
        var (options, warnings) = (new Dictionary<string, string>(StringComparer.Ordinal), new List<string>());
        var jobArgs = new List<string>();
        var positionalCount = 0;
        var index = 0;
        for (; index < args.Length && args[index] != "--"; index++)
        {
            var parts = args[index].Split(['=', ':'], 2);
            if (ValidatorsByOption.TryGetValue(parts[0], out var validate))
            {
                var value = parts.Length > 1 ? parts[1] : index + 1 < args.Length && args[index + 1] != "--" ? args[++index] : "";
                if (validate(value) is { } error)
                {
                    warnings.Add($"ignoring {parts[0]}: value {error}");
                }
                else
                {
                    options[parts[0]] = value;
                }
            }
            else if (args[index] == "--forget")
            {
                jobArgs.Add(args[index]);
            }
            else if (IsOption(args[index]) || positionalCount > CommandPath.Length)
            {
                break;
            }
            else if (acceptsShortForm && jobArgs.Count == 0 && args[index] == "job" && !IsJobList(args[(index + 1)..]))
            {
                jobArgs.AddRange(CommandPath);
                positionalCount = CommandPath.Length;
            }
            else
            {
                // The first positional arguments are the subcommand and the job name.
                jobArgs.Add(args[index]);
                positionalCount++;
            }
        }

        if (!jobArgs.Take(CommandPath.Length).SequenceEqual(CommandPath))
        {
            return args;
        }

        foreach (var warning in warnings)
        {
            warn(warning);
        }

        string[] separator = index < args.Length && !IsOption(args[index]) ? ["--"] : [];
        var optionArgs = options.SelectMany(o => new[] { o.Key, o.Value });
        return [.. CommandPath, .. optionArgs, .. jobArgs.Skip(CommandPath.Length), .. separator, .. args[index..]];
    }

    /// <summary>
    /// Returns the number of leading <c>NAME=value</c> arguments, as in env(1). The last argument is never treated as an assignment.
    /// </summary>
    public static int CountAssignments(string[] command) => command.SkipLast(1).TakeWhile(IsAssignment).Count();

    /// <summary>
    /// Determines whether an argument can start a command line. A command line starts with a variable assignment, a path or an executable
    /// in PATH.
    /// </summary>
    public static bool IsCommandStart(string argument, IReadOnlyDictionary<string, string> environment)
    {
        if (IsAssignment(argument) || Path.IsPathRooted(argument) || argument is ['.', '/' or '\\', ..] or ['.', '.', '/' or '\\', ..])
        {
            return true;
        }

        if (OperatingSystem.IsWindows())
        {
            var path = environment.FirstOrDefault(v => v.Key.Equals("PATH", StringComparison.OrdinalIgnoreCase)).Value;
            return $".;{path}".Split(';').Select(directory => Path.Combine(directory, argument))
                .Any(f => File.Exists(f) || File.Exists($"{f}.exe"));
        }

        var searchPath = argument.Contains('/', StringComparison.Ordinal) ? "." : environment.GetValueOrDefault("PATH", "/bin:/usr/bin");
        return searchPath.Split(':').Select(directory => Path.Combine(directory, argument)).Any(IsExecutable);
    }

    private static bool IsExecutable(string file)
    {
        try
        {
            return File.Exists(file)
                && FileModes.GrantsAnyPermission(file, UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The file is a broken symlink or points into a directory that this user cannot search.
            return false;
        }
    }

    /// <summary>Tells the client command <c>job list</c> from a job that is named <c>list</c>.</summary>
    private static bool IsJobList(string[] arguments) =>
        arguments is ["list"] || (arguments is ["list", var next, ..] && IsOption(next) && next is not ("--" or "--forget"));

    private static bool IsOption(string argument) => argument is "-h" or "-?" || argument.StartsWith("--", StringComparison.Ordinal);

    private static bool IsAssignment(string argument) =>
        argument.IndexOfAny(['=', '/', '\\']) is > 0 and var separatorIndex && argument[separatorIndex] == '=';
}
