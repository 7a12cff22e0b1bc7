using ClusterMonitor.Seed.Alerts.Notify.Words;
using ProcessStartInfo = System.Diagnostics.ProcessStartInfo;
using SystemProcess = System.Diagnostics.Process;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// Runs a program: the notification as JSON on its stdin, the essentials in its environment, which holds nothing else of the seed's.
/// There is no shell in between, so no text can become a command. Exit code 0 = delivered, 65 (EX_DATAERR of sysexits.h) = rejected, else
/// try again.
/// </summary>
internal sealed record CommandChannel(
    ImmutableArray<string> Command,
    ImmutableArray<(string Name, string Value)> Environment,
    ChannelDependencies Needs) : IChannel
{
    private const int DataError = 65;
    private const int LongestOutput = 4_096;
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>Variables that a program needs to find others and to use the machine's language.</summary>
    private static readonly ImmutableArray<string> Inherited = ["PATH", "HOME", "LANG", "LC_ALL", "TZ", "TMPDIR"];

    public string Where => $"command {Command[0]}";

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs)
    {
        var command = fields.List("command");
        if (!Path.IsPathFullyQualified(command[0]))
        {
            throw fields.Wrong("command", "a list that starts with the absolute path of a program: [\"/usr/local/bin/page\", \"--loud\"]");
        }

        return new CommandChannel(command, [.. fields.Pairs("environment")], needs);
    }

    public async Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        using var process = new SystemProcess { StartInfo = Start(notification, vault) };
        AmbientCapabilities.DropNetRaw();
        process.Start();
        try
        {
            var said = Task.WhenAll(ReadSomeAsync(process.StandardOutput, token), ReadSomeAsync(process.StandardError, token));
            await FeedAsync(process, NotificationJson.Of(notification), token).ConfigureAwait(false);
            await process.WaitForExitAsync(token).ConfigureAwait(false);
            var output = await WhatWasSaidAsync(said, token).ConfigureAwait(false);
            var why = $"{Command[0]} ended with {process.ExitCode}: {LastLine(output)}";
            return process.ExitCode switch
            {
                0 => Delivery.Delivered(),
                DataError => Delivery.Rejected(why),
                _ => Delivery.Retry(why),
            };
        }
        finally
        {
            // After the time-out it must not go on in the back; what it started goes with it.
            if (!process.HasExited)
            {
                process.Kill(entireProcessTree: true);
            }
        }
    }

    private ProcessStartInfo Start(Notification notification, SecretRedactor vault)
    {
        var start = new ProcessStartInfo(Command[0])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
            WorkingDirectory = "/",
        };
        foreach (var argument in Command.Skip(1))
        {
            start.ArgumentList.Add(argument);
        }

        start.Environment.Clear();
        foreach (var name in Inherited)
        {
            if (Needs.Environment(name) is { } value)
            {
                start.Environment[name] = value;
            }
        }

        foreach (var (name, value) in Environment)
        {
            start.Environment[name] = Secret.TryParse(value) is { } secret ? vault.Reveal(secret) : value;
        }

        start.Environment["PAGE_KEY"] = TextSanitizer.Line(notification.Key);
        start.Environment["PAGE_KIND"] = NotificationJson.Word(notification.Kind);
        start.Environment["PAGE_SEVERITY"] = notification.Severity.Word();
        start.Environment["PAGE_RECEIVER"] = notification.Receiver;
        start.Environment["PAGE_TITLE"] = NotificationText.Subject(notification);
        start.Environment["PAGE_LINK"] = notification.Link;
        return start;
    }

    private static async Task FeedAsync(SystemProcess process, byte[] json, CancellationToken token)
    {
        try
        {
            await process.StandardInput.BaseStream.WriteAsync(json, token).ConfigureAwait(false);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // It does not read its input, which it need not: the exit code decides.
        }
    }

    /// <summary>
    /// A process that it left running may hold its output open; that must not look like a failure, or it would be called again.
    /// </summary>
    private async Task<string[]> WhatWasSaidAsync(Task<string[]> said, CancellationToken token)
    {
        await Task.WhenAny(said, Task.Delay(Grace, Needs.Clock, token)).ConfigureAwait(false);
        return said.IsCompletedSuccessfully ? await said.ConfigureAwait(false) : [];
    }

    private static async Task<string> ReadSomeAsync(StreamReader from, CancellationToken token)
    {
        var tail = new StringBuilder();
        var buffer = new char[1_024];
        int length;
        while ((length = await from.ReadAsync(buffer, token).ConfigureAwait(false)) > 0)
        {
            tail.Append(buffer, 0, length);
            if (tail.Length > 2 * LongestOutput)
            {
                tail.Remove(0, tail.Length - LongestOutput);
            }
        }

        return tail.ToString();
    }

    private static string LastLine(string[] outputs) =>
        outputs
            .Reverse()
            .SelectMany(o => o.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).TakeLast(1))
            .FirstOrDefault() ?? "without output";
}
