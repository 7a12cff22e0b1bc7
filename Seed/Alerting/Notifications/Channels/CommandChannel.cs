using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;
using SystemProcess = System.Diagnostics.Process;
using ChildProcessEnvironment = ClusterMonitor.NodeAgent.Collectors.ChildProcessEnvironment;
using ProcessStartInfo = System.Diagnostics.ProcessStartInfo;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Runs an executable in a minimal environment. The notification is passed as JSON on stdin, and its main fields are also set as
/// environment variables. No shell is used, which prevents command injection. Exit code 0 means delivered, 65 (EX_DATAERR in sysexits.h)
/// means rejected, and any other code causes a retry.
/// </summary>
internal sealed record CommandChannel(
    ImmutableArray<string> Command,
    ImmutableArray<(string Name, string Value)> Environment,
    ChannelDependencies Dependencies) : IChannel
{
    private const int DataErrorExitCode = 65;
    private const int MaxOutputLength = 4_096;
    private static readonly TimeSpan OutputDrainTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The environment variables that are passed through for executable lookup and locale settings.</summary>
    private static readonly ImmutableArray<string> InheritedVariables = OperatingSystem.IsWindows()
        ? ChildProcessEnvironment.WindowsVariableNames
        : ["PATH", "HOME", "LANG", "LC_ALL", "TZ", "TMPDIR"];

    public string Destination => $"command {Command[0]}";

    public string LocalPath => Command[0];

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies)
    {
        var command = fields.GetRequiredStrings("command");
        if (!Path.IsPathFullyQualified(command[0]))
        {
            var example = OperatingSystem.IsWindows() ? "C:/tools/notify.exe" : "/usr/local/bin/notify";
            throw fields.CreateInvalidValueError(
                "command", $"a list that starts with an absolute executable path, such as [\"{example}\", \"--verbose\"]");
        }

        // Windows passes a batch file to cmd.exe, which executes parts of the variables that it expands, such as %PAGE_TITLE%.
        if (OperatingSystem.IsWindows() && !command[0].EndsWith(".exe", StringComparison.OrdinalIgnoreCase))
        {
            throw fields.CreateError(
                "command",
                $"must start with an .exe file, got \"{command[0]}\"; for a script, use PowerShell: "
                    + "[\"C:/Windows/System32/WindowsPowerShell/v1.0/powershell.exe\", \"-File\", \"C:/tools/notify.ps1\"]");
        }

        return new CommandChannel(command, [.. fields.GetPairs("environment")], dependencies);
    }

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        var startInfo = CreateStartInfo(notification, redactor);
        AmbientCapabilities.DropNetRaw();
        ServiceAccountScope.MakePermanent();
        using var process = ProcessLauncher.Start(startInfo);
        try
        {
            var outputTask = Task.WhenAll(
                ReadTailAsync(process.StandardOutput, cancellationToken), ReadTailAsync(process.StandardError, cancellationToken));
            await WriteInputAsync(process, NotificationJsonSerializer.Serialize(notification), cancellationToken).ConfigureAwait(false);
            var status = await process.WaitForExitStatusAsync(cancellationToken).ConfigureAwait(false);
            var output = await DrainOutputAsync(outputTask, cancellationToken).ConfigureAwait(false);
            var outcome = status.Signal is { } signal ? $"was killed by signal {signal}" : $"exited with code {status.ExitCode}";
            var reason = $"{Command[0]} {outcome}: {GetLastLine(output)}";
            return status.ExitCode switch
            {
                0 => DeliveryResult.Delivered(),
                DataErrorExitCode => DeliveryResult.Rejected(reason),
                _ => DeliveryResult.Retry(reason),
            };
        }
        finally
        {
            // On timeout, kill the whole process tree so that nothing keeps running in the background.
            if (!process.HasExited)
            {
                process.Kill(entireProcessTree: true);
            }
        }
    }

    private ProcessStartInfo CreateStartInfo(Notification notification, SecretRedactor redactor)
    {
        var startInfo = new ProcessStartInfo(Command[0])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
            WorkingDirectory = "/",
        };
        foreach (var argument in Command.Skip(1))
        {
            startInfo.ArgumentList.Add(argument);
        }

        startInfo.Environment.Clear();
        foreach (var name in InheritedVariables)
        {
            if (Dependencies.GetEnvironmentVariable(name) is { } value)
            {
                startInfo.Environment[name] = value;
            }
        }

        foreach (var (name, value) in Environment)
        {
            startInfo.Environment[name] = Secret.TryParse(value) is { } secret ? redactor.Resolve(secret) : value;
        }

        startInfo.Environment["PAGE_KEY"] = TextSanitizer.ToSingleLine(notification.Key);
        startInfo.Environment["PAGE_KIND"] = NotificationJsonSerializer.FormatKind(notification.Kind);
        startInfo.Environment["PAGE_SEVERITY"] = notification.Severity.ToName();
        startInfo.Environment["PAGE_RECEIVER"] = notification.Receiver;
        startInfo.Environment["PAGE_TITLE"] = NotificationTextFormatter.FormatSubject(notification);
        startInfo.Environment["PAGE_LINK"] = notification.Link;
        return startInfo;
    }

    private static async Task WriteInputAsync(SystemProcess process, byte[] json, CancellationToken cancellationToken)
    {
        try
        {
            await process.StandardInput.BaseStream.WriteAsync(json, cancellationToken).ConfigureAwait(false);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The process is not required to read stdin. The exit code determines the result.
        }
    }

    /// <summary>
    /// Waits briefly for the process output. A background child process may keep the pipes open. This must not be treated as a failure,
    /// because that would trigger a retry.
    /// </summary>
    private async Task<string[]> DrainOutputAsync(Task<string[]> outputTask, CancellationToken cancellationToken)
    {
        await Task.WhenAny(outputTask, Task.Delay(OutputDrainTimeout, Dependencies.Clock, cancellationToken)).ConfigureAwait(false);
        return outputTask.IsCompletedSuccessfully ? await outputTask.ConfigureAwait(false) : [];
    }

    private static async Task<string> ReadTailAsync(StreamReader reader, CancellationToken cancellationToken)
    {
        var tail = new StringBuilder();
        var buffer = new char[1_024];
        int length;
        while ((length = await reader.ReadAsync(buffer, cancellationToken).ConfigureAwait(false)) > 0)
        {
            tail.Append(buffer, 0, length);
            if (tail.Length > 2 * MaxOutputLength)
            {
                tail.Remove(0, tail.Length - MaxOutputLength);
            }
        }

        return tail.ToString();
    }

    private static string GetLastLine(string[] outputs) =>
        outputs
            .Reverse()
            .SelectMany(o => o.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).TakeLast(1))
            .FirstOrDefault() ?? "no output";
}
