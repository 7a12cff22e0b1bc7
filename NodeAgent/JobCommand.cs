using System.CommandLine;
using System.CommandLine.Parsing;
using System.ComponentModel;
using System.Diagnostics;
using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Helper;
using Hocon;

namespace ClusterMonitor.NodeAgent;

/// <summary>
/// <c>NodeAgent job NAME -- COMMAND</c>: runs a command, and reports the run to the agent of this machine. A problem with the monitor or
/// its config is only a warning: the command always runs.
/// </summary>
internal sealed class JobCommand(ProgramContext context)
{
    // As in env(1) and shells.
    private const int CannotExecute = 126;
    private const int NotFound = 127;

    private const string Usage = "either a command, as in job NAME -- COMMAND, or --forget is required";
    private const string ConfigVariable = "MONITOR_CONFIG";
    private const string SocketVariable = "MONITOR_AGENT_JOBS_SOCKET";

    // Long enough for a restart of the agent.
    private const int MaxReportRetries = 5;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ConfigTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    public static void AddTo(ProgramCommand root)
    {
        var verb = root.Verb("job", "Runs a command and reports the run: alerts tell when it fails, is late, or ends too soon");
        var name = new Argument<string>("NAME") { Description = "What the job is called" };
        var command = new Argument<string[]>("COMMAND")
        {
            Description = "The program and its arguments, behind --",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var forget = new Option<bool>("--forget") { Description = "Remove the job and its alerts instead", Arity = ArgumentArity.Zero };
        verb.Add(name, command, forget);
        verb.Command.Validators.Add(result =>
        {
            if (result.GetValue(forget) && result.GetResult(command) is { Tokens.Count: > 0 })
            {
                result.AddError(Usage);
            }
        });

        // Not OnRun, which fails if the config is invalid.
        verb.Command.SetAction(arguments =>
        {
            var job = new JobCommand(root.Context);
            var config = arguments.GetValue<string>("--config");
            var first = arguments.GetRequiredValue(name);
            var rest = arguments.GetValue(command) ?? [];
            return arguments.GetValue(forget) ? job.ForgetAsync(first, config)
                : IsNameMissing(arguments, first, rest, root.Context) ? job.RunAsync("", [first, .. rest], config)
                : rest.Length > 0 ? job.RunAsync(first, rest, config)
                : throw new UserError($"{Usage}; see NodeAgent --help") { ExitCode = ExitCodes.Usage };
        });
    }

    /// <inheritdoc cref="JobArguments.Normalize"/>
    public static string[] NormalizeArguments(ProgramContext context, string[] args) =>
        JobArguments.Normalize(args, new JobCommand(context).Warn);

    // `job -- NAME COMMAND` is valid, but an empty variable in `job $NAME -- ssh host reboot` must not run `host reboot`.
    private static bool IsNameMissing(ParseResult arguments, string first, string[] rest, ProgramContext context) =>
        arguments.Tokens.SkipWhile(t => t.Type != TokenType.DoubleDash).Skip(1).Count() > rest.Length
        && (rest.Length == 0 || JobArguments.StartsCommand(first, context.Environment));

    private async Task<int> ForgetAsync(string name, string? config)
    {
        var agent = await FindAgentAsync(config).ConfigureAwait(false);
        return agent is var (reports, _) && reports.Forget(name)
            ? ExitCodes.Done
            : throw new UserError(agent is null
                ? $"cannot remove the job {name}: {JobReports.PlaceKey} is empty"
                : $"cannot remove the job {name}: no agent listens at {agent.Value.Socket}");
    }

    private async Task<int> RunAsync(string name, string[] command, string? config)
    {
        var agent = await FindAgentAsync(config).ConfigureAwait(false);
        var assignments = JobArguments.CountAssignments(command);
        var program = command[assignments];
        if (!JobRegistry.IsValidName(name))
        {
            name = SafeName.Of(name.Length > 0 ? name : Path.GetFileName(program), JobRegistry.MaxNameLength);
            Warn($"a job name must have 1 to {JobRegistry.MaxNameLength} characters and no control characters; using \"{name}\"");
        }

        using var unix = OperatingSystem.IsWindows() ? null : new JobProcess();
        var isReported = Report(agent, name, 0, null, "");
        if (!isReported && agent is not null)
        {
            Warn($"runs {name} without reporting it: no agent listens at {agent.Value.Socket}");
        }

        var errors = new JobOutput();
        var begun = context.Time.GetTimestamp();
        ChildExit exit;
        try
        {
            exit = unix?.Run(command, assignments, context.Environment, errors)
                ?? await RunOnWindowsAsync(command, assignments, errors).ConfigureAwait(false);
        }
        catch (Exception e) when (e is Win32Exception or InvalidOperationException)
        {
            Warn($"{program}: {e.Message}");
            errors.Append(Encoding.UTF8.GetBytes($"{program}: {e.Message}"));
            exit = new ChildExit(e is Win32Exception { NativeErrorCode: not ChildProcess.NotFound } ? CannotExecute : NotFound, 0);
        }

        var durationMs = (long)context.Time.GetElapsedTime(begun).TotalMilliseconds;
        for (var retry = 0; !Report(agent, name, exit.Code, durationMs, exit.Code == 0 ? "" : errors.LastLine) && isReported; retry++)
        {
            if (retry == MaxReportRetries)
            {
                Warn($"failed to report the result of {name}: the agent has stopped");
                break;
            }

            await Task.Delay(RetryDelay, context.Time).ConfigureAwait(false);
        }

        if (exit.Signal != 0)
        {
            JobProcess.Raise(exit.Signal);
        }

        return exit.Code;
    }

    private async Task<ChildExit> RunOnWindowsAsync(string[] command, int assignments, JobOutput errors)
    {
        // Windows sends Ctrl+C to every process of the console, so this one only has to outlive the command.
        using var signals = new ProgramSignals(_ => { }, forceExit: _ => { });
        var start = new ProcessStartInfo(command[assignments], command[(assignments + 1)..]) { RedirectStandardError = true };
        foreach (var parts in command.Take(assignments).Select(assignment => assignment.Split('=', 2)))
        {
            start.Environment[parts[0]] = parts[1];
        }

        using var process = Process.Start(start)!;
        var copying = CopyErrorsAsync(process.StandardError.BaseStream, errors);
        await process.WaitForExitAsync().ConfigureAwait(false);

        // Background processes may keep the pipe open.
        await Task.WhenAny(copying, Task.Delay(DrainTimeout, context.Time)).ConfigureAwait(false);
        return new ChildExit(process.ExitCode, 0);
    }

    private static async Task CopyErrorsAsync(Stream source, JobOutput errors)
    {
        await using var own = Console.OpenStandardError();
        var buffer = new byte[4096];
        while (await source.ReadAsync(buffer).ConfigureAwait(false) is > 0 and var length)
        {
            errors.Append(buffer.AsSpan(0, length));
            try
            {
                await own.WriteAsync(buffer.AsMemory(0, length)).ConfigureAwait(false);
            }
            catch (IOException)
            {
                // A full disk. The pipe must still be drained, or the command blocks.
            }
        }
    }

#pragma warning disable CA1031 // No failure of the monitor may keep the command from running or change its exit code.
    /// <summary>Null if reporting is turned off. Leaves out more of the settings with each attempt that fails.</summary>
    private async Task<(JobReports Reports, string Socket)?> FindAgentAsync(string? config)
    {
        var all = new Dictionary<string, string>(context.Environment);
        if (config is not null)
        {
            all[ConfigVariable] = config;
        }

        string[][] attempts = [[.. all.Keys], [ConfigVariable, SocketVariable], [SocketVariable], []];
        foreach (var (attempt, names) in attempts.Index())
        {
            try
            {
                var environment = all.Where(v => names.Contains(v.Key) || !v.Key.StartsWith("MONITOR_", StringComparison.Ordinal));
                return await Task.Run(() => Connect(SettingsLoader.Load(environment.ToDictionary(), HoconObject.Empty)))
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

        (JobReports, string)? Connect(MonitorSettings settings) => settings.OptionalText(JobReports.PlaceKey) is { } socket
            ? (new JobReports(AgentCommand.ThisMachine(settings, context.Time).Programs, socket), socket)
            : null;
    }

    private bool Report((JobReports Reports, string Socket)? agent, string name, int exitCode, long? durationMs, string output)
    {
        try
        {
            return agent?.Reports.Report(name, exitCode, durationMs, output) ?? false;
        }
        catch (Exception e)
        {
            Warn($"failed to report {name}: {e.Message}");
            return false;
        }
    }
#pragma warning restore CA1031

    private void Warn(string text)
    {
        try
        {
            if (OperatingSystem.IsWindows() || JobProcess.HasStandardError)
            {
                context.Complain(text);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Standard error is on a full disk or is read-only, so there is nowhere to report this.
        }
    }
}
