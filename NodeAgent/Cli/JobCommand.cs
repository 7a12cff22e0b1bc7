using System.CommandLine;
using System.CommandLine.Parsing;
using System.ComponentModel;
using System.Diagnostics;
using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Helper;
using Hocon;

namespace ClusterMonitor.NodeAgent.Cli;

/// <summary>
/// Implements <c>agent job NAME -- COMMAND</c>, which runs a command and reports the result to the local agent. Monitoring and
/// configuration errors only produce warnings, so the command always runs.
/// </summary>
internal sealed class JobCommand(ProgramContext context)
{
    // These exit codes match env(1) and POSIX shells.
    private const int CannotExecuteExitCode = 126;
    private const int NotFoundExitCode = 127;

    private const string UsageMessage = "specify either a command (job NAME -- COMMAND) or --forget";
    private const string ConfigVariable = "MONITOR_CONFIG";
    private const string SocketVariable = "MONITOR_AGENT_JOBS_SOCKET";

    // The retries must last long enough to cover an agent restart.
    private const int MaxReportRetries = 5;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ConfigTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    public static void AddTo(ProgramCommand root)
    {
        var jobCommand = root.AddCommand("job", "Run a command and alert if it fails, is late, or finishes too early");
        var name = new Argument<string>("NAME") { Description = "Name of the job" };
        var command = new Argument<string[]>("COMMAND")
        {
            Description = "Program and arguments to run, after --",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var forget = new Option<bool>(
            "--forget")
        { Description = "Remove the job and its alerts instead of running a command", Arity = ArgumentArity.Zero };
        jobCommand.Add(name, command, forget);
        jobCommand.Command.Validators.Add(result =>
        {
            if (result.GetValue(forget) && result.GetResult(command) is { Tokens.Count: > 0 })
            {
                result.AddError(UsageMessage);
            }
        });

        // SetHandler is not used because it fails if the configuration is invalid.
        jobCommand.Command.SetAction(arguments =>
        {
            var job = new JobCommand(root.Context);
            var configPath = arguments.GetValue<string>("--config");
            var firstArgument = arguments.GetRequiredValue(name);
            var remainingArguments = arguments.GetValue(command) ?? [];
            if (arguments.GetValue(forget))
            {
                return job.ForgetAsync(firstArgument, configPath);
            }

            if (IsNameMissing(arguments, firstArgument, remainingArguments, root.Context))
            {
                return job.RunAsync("", [firstArgument, .. remainingArguments], configPath);
            }

            if (remainingArguments.Length > 0)
            {
                return job.RunAsync(firstArgument, remainingArguments, configPath);
            }

            throw new UsageError(UsageMessage);
        });
    }

    /// <inheritdoc cref="JobArgumentParser.Normalize"/>
    public static string[] NormalizeArguments(ProgramContext context, string[] args, bool acceptsShortForm) =>
        JobArgumentParser.Normalize(args, new JobCommand(context).Warn, acceptsShortForm);

    // `job -- NAME COMMAND` is valid syntax. However, if $NAME is empty, `job $NAME -- ssh host reboot` must not use `ssh` as the name and
    // run `host reboot`.
    private static bool IsNameMissing(ParseResult arguments, string firstArgument, string[] remainingArguments, ProgramContext context) =>
        arguments.Tokens.SkipWhile(t => t.Type != TokenType.DoubleDash).Skip(1).Count() > remainingArguments.Length
        && (remainingArguments.Length == 0 || JobArgumentParser.IsCommandStart(firstArgument, context.Environment));

    private async Task<int> ForgetAsync(string name, string? configPath)
    {
        var agent = await FindAgentAsync(configPath).ConfigureAwait(false);
        return agent is var (reports, _) && reports.TrySendRemove(name)
            ? ExitCodes.Success
            : throw new UserError(agent is null
                ? $"cannot remove job {name}: {JobReportSocket.SocketPathKey} is not set"
                : $"cannot remove job {name}: no agent is listening on {agent.Value.Socket}");
    }

    private async Task<int> RunAsync(string name, string[] command, string? configPath)
    {
        var agent = await FindAgentAsync(configPath).ConfigureAwait(false);
        var assignmentCount = JobArgumentParser.CountAssignments(command);
        var program = command[assignmentCount];
        if (!JobRegistry.IsValidName(name))
        {
            name = NameSanitizer.Sanitize(name.Length > 0 ? name : Path.GetFileName(program), JobRegistry.MaxNameLength);
            Warn($"invalid job name: must be 1 to {JobRegistry.MaxNameLength} characters long with no control characters; "
                + $"using \"{name}\" instead");
        }

        using var unixProcess = OperatingSystem.IsWindows() ? null : new JobProcess();
        var isStartReported = TryReport(agent, name, 0, null, "");
        if (!isStartReported && agent is not null)
        {
            Warn($"running job {name} without reporting: no agent is listening on {agent.Value.Socket}");
        }

        var stderr = new JobOutputBuffer();
        var startTimestamp = context.Time.GetTimestamp();
        ChildExitStatus exit;
        try
        {
            exit = unixProcess?.Run(command, assignmentCount, context.Environment, stderr)
                ?? await RunOnWindowsAsync(command, assignmentCount, stderr).ConfigureAwait(false);
        }
        catch (Exception e) when (e is Win32Exception or InvalidOperationException)
        {
            Warn($"{program}: {e.Message}");
            stderr.Append(Encoding.UTF8.GetBytes($"{program}: {e.Message}"));
            exit = new ChildExitStatus(
                e is Win32Exception { NativeErrorCode: not ChildProcess.FileNotFoundErrno } ? CannotExecuteExitCode : NotFoundExitCode, 0);
        }

        var durationMs = (long)context.Time.GetElapsedTime(startTimestamp).TotalMilliseconds;
        for (var retry = 0; !TryReport(agent, name, exit.Code, durationMs, exit.Code == 0 ? "" : stderr.LastLine)
            && isStartReported; retry++)
        {
            if (retry == MaxReportRetries)
            {
                Warn($"failed to report the result of job {name}: the agent has stopped");
                break;
            }

            await Task.Delay(RetryDelay, context.Time).ConfigureAwait(false);
        }

        if (exit.Signal != 0)
        {
            JobProcess.RaiseSignal(exit.Signal);
        }

        return exit.Code;
    }

    private async Task<ChildExitStatus> RunOnWindowsAsync(string[] command, int assignmentCount, JobOutputBuffer stderr)
    {
        // Windows sends Ctrl+C to every process attached to the console, so this process ignores the signal and waits for the command to
        // exit.
        using var signals = new ProgramSignals(_ => { }, forceExit: _ => { });
        var startInfo = new ProcessStartInfo(command[assignmentCount], command[(assignmentCount + 1)..]) { RedirectStandardError = true };
        foreach (var parts in command.Take(assignmentCount).Select(assignment => assignment.Split('=', 2)))
        {
            startInfo.Environment[parts[0]] = parts[1];
        }

        using var process = ProcessLauncher.Start(startInfo);
        var copyTask = CopyStandardErrorAsync(process.StandardError.BaseStream, stderr);
        await process.WaitForExitAsync().ConfigureAwait(false);

        // Background processes may keep the pipe open.
        await Task.WhenAny(copyTask, Task.Delay(DrainTimeout, context.Time)).ConfigureAwait(false);
        return new ChildExitStatus(process.ExitCode, 0);
    }

    private static async Task CopyStandardErrorAsync(Stream source, JobOutputBuffer stderr)
    {
        await using var standardError = Console.OpenStandardError();
        var buffer = new byte[4096];
        while (await source.ReadAsync(buffer).ConfigureAwait(false) is > 0 and var length)
        {
            stderr.Append(buffer.AsSpan(0, length));
            try
            {
                await standardError.WriteAsync(buffer.AsMemory(0, length)).ConfigureAwait(false);
            }
            catch (IOException)
            {
                // The disk may be full. Keep draining the pipe, or the command will block.
            }
        }
    }

#pragma warning disable CA1031 // Monitoring errors must not prevent the command from running or change its exit code.
    /// <summary>
    /// Locates the local agent, or returns null if reporting is disabled. If the settings fail to load, the method retries with fewer
    /// environment variables.
    /// </summary>
    private async Task<(JobReportSocket Reports, string Socket)?> FindAgentAsync(string? configPath)
    {
        var variables = new Dictionary<string, string>(context.Environment);
        if (configPath is not null)
        {
            variables[ConfigVariable] = configPath;
        }

        string[][] attempts = [[.. variables.Keys], [ConfigVariable, SocketVariable], [SocketVariable], []];
        foreach (var (attempt, names) in attempts.Index())
        {
            try
            {
                var environment = variables.Where(v => names.Contains(v.Key) || !v.Key.StartsWith("MONITOR_", StringComparison.Ordinal));
                return await Task.Run(() => CreateClient(SettingsLoader.Load(environment.ToDictionary(), HoconObject.Empty)))
                    .WaitAsync(ConfigTimeout, context.Time)
                    .ConfigureAwait(false);
            }
            catch (Exception e)
            {
                if (attempt == 0)
                {
                    Warn($"ignoring invalid settings: {e.Message}");
                }
            }
        }

        return null;

        (JobReportSocket, string)? CreateClient(MonitorSettings settings) =>
            settings.GetOptionalString(JobReportSocket.SocketPathKey) is { } socket
                ? (new JobReportSocket(AgentCommand.CreateLocalMachine(settings, context.Time).Programs, socket), socket)
                : null;
    }

    private bool TryReport((JobReportSocket Reports, string Socket)? agent, string name, int exitCode, long? durationMs, string output)
    {
        try
        {
            return agent?.Reports.TrySendReport(name, exitCode, durationMs, output) ?? false;
        }
        catch (Exception e)
        {
            Warn($"failed to report job {name}: {e.Message}");
            return false;
        }
    }
#pragma warning restore CA1031

    private void Warn(string message)
    {
        try
        {
            if (OperatingSystem.IsWindows() || JobProcess.HasStandardError)
            {
                context.WriteError(message);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Standard error is read-only or on a full disk, so the warning cannot be written.
        }
    }
}
