using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using ClusterMonitor.CommandHost.Tour;
using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.CommandLine;
using ClusterMonitor.Seed.Host.Cli;
using ClusterMonitor.Tui.Commands;

namespace ClusterMonitor.CommandHost;

/// <summary>
/// Runs many command lines in one process, because most of the CPU time of a short-lived .NET process is spent on loading and compiling.
/// Requests and responses are JSON lines on the standard streams. The process exits at the end of its input. With arguments, it runs a
/// part of the terminal tour instead.
/// </summary>
internal static class Program
{
    private static readonly ConcurrentDictionary<int, CancellationTokenSource> StopSources = [];
    private static readonly TextWriter Responses =
        TextWriter.Synchronized(new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true });

    private static async Task Main(string[] args)
    {
        switch (args)
        {
            case ["catalog"]:
                Console.WriteLine(JsonSerializer.Serialize(TourShell.ReadCatalog()));
                break;
            case ["shell"]:
                await TourShell.RunAsync();
                break;
            case ["agents", var seed, var data, .. var names]:
                await Task.WhenAll(names.Select(name => StagedAgent.RunAsync(seed, data, name)));
                break;
            default:
                Serve();
                break;
        }
    }

    private static void Serve()
    {
        Console.SetOut(Console.Error);
        while (Console.ReadLine() is { } line)
        {
            var request = JsonSerializer.Deserialize<HostRequest>(line)!;
            if (request.Program is not null)
            {
                var stopToken = (StopSources[request.Id] = new CancellationTokenSource()).Token;
                _ = Task.Run(() => RunAsync(request, stopToken));
            }
            else if (StopSources.TryGetValue(request.Id, out var stopSource))
            {
                _ = stopSource.CancelAsync();
            }
        }

        // The threads of a running seed would keep the process alive.
        Environment.Exit(0);
    }

    private static async Task RunAsync(HostRequest request, CancellationToken stopToken)
    {
        var context = new ProgramContext(
            CliProgram.Name,
            new ForwardingWriter(text => Send(new HostResponse(request.Id, Out: text))),
            new ForwardingWriter(text => Send(new HostResponse(request.Id, Error: text))),
            TimeProvider.System,
            new Random(),
            request.Environment!,
            TerminalStatus.None)
        {
            ReadLine = _ => null,
            StopToken = stopToken,
        };
        var runner = request.Program == "Seed" ? SeedCommands.Build(context) : ClientCommands.Build(context);
        FleetCommand.AddTo(runner.Root);
        var exitCode = await runner.RunAsync(request.Arguments!);
        StopSources.TryRemove(request.Id, out _);
        Send(new HostResponse(request.Id, ExitCode: exitCode));
    }

    private static void Send(HostResponse response) => Responses.WriteLine(JsonSerializer.Serialize(response));

    private sealed class ForwardingWriter(Action<string> forward) : TextWriter
    {
        public override Encoding Encoding => Encoding.UTF8;

        public override void Write(char value) => forward(value.ToString());

        public override void Write(char[] buffer, int index, int count) => forward(new string(buffer, index, count));

        public override void Write(string? value) => forward(value ?? "");

        public override void WriteLine(string? value) => forward(value + "\n");
    }
}
