using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using ClusterMonitor.CommandHost;

namespace ClusterMonitor.EndToEnd.Harness;

/// <summary>
/// Runs command lines of <c>Seed</c> and <c>Tui</c> in one long-lived process, which saves about 1 s of CPU time per command and 8 s per
/// seed. Paths must be absolute. Use <see cref="RunningProgram"/> to test signals, crashes, terminals, privileges or the program itself.
/// </summary>
internal sealed class SharedProcess : IAsyncDisposable
{
    private static readonly Lazy<SharedProcess> LazyDefault = new(() => new SharedProcess());

    private readonly ConcurrentDictionary<int, HostedProgram> _programs = [];
    private readonly Process _process;
    private readonly TextWriter _requests;
    private readonly Task _readTask;
    private int _lastId;

    /// <param name="launcher">A command that starts the process, such as <c>ip netns exec NAME</c>.</param>
    public SharedProcess(params string[] launcher)
    {
        _process = Process.Start(RunningProgram.CreateStartInfo([.. launcher, .. Programs.GetCommand(Programs.CommandHost)], "/"))!;
        _requests = TextWriter.Synchronized(_process.StandardInput);
        _readTask = Task.Run(ReadAsync);
    }

    /// <summary>The process for all tests that use the network of this host. It exits when the test run closes its input.</summary>
    public static SharedProcess Default => LazyDefault.Value;

    /// <param name="program"><see cref="Programs.Seed"/> or <see cref="Programs.Tui"/>.</param>
    /// <param name="stateDirectory">The directory of the test.</param>
    public ProgramRun Start(string program, string stateDirectory, params string[] args) =>
        Start(program, ProgramRun.CreateEnvironment(stateDirectory), args);

    public ProgramRun Start(string program, Dictionary<string, string> environment, params string[] args)
    {
        var name = Path.GetFileNameWithoutExtension(program);
        var id = Interlocked.Increment(ref _lastId);
        var hosted = _programs[id] = new HostedProgram(name, () => Send(new HostRequest(id)));
        environment["PATH"] = Environment.GetEnvironmentVariable("PATH")!;
        Send(new HostRequest(id, name, args, environment));
        return hosted;
    }

    public async Task<ProgramResult> RunAsync(string program, string stateDirectory, params string[] args) =>
        await Start(program, stateDirectory, args).WaitForExitAsync();

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _readTask;
        _process.Dispose();
    }

    private void Send(HostRequest request)
    {
        Assert.False(_readTask.IsCompleted, "The shared process has exited.");
        _requests.WriteLine(JsonSerializer.Serialize(request));
    }

    private async Task ReadAsync()
    {
        var errorTask = _process.StandardError.ReadToEndAsync();
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            var response = JsonSerializer.Deserialize<HostResponse>(line)!;
            _programs.GetValueOrDefault(response.Id)?.Receive(response);
            if (response.ExitCode is not null)
            {
                _programs.TryRemove(response.Id, out _);
            }
        }

        await _process.WaitForExitAsync();
        foreach (var (id, program) in _programs)
        {
            program.Receive(new HostResponse(id, Error: $"The shared process has exited.\n{await errorTask}", ExitCode: -1));
        }
    }

    private sealed class HostedProgram(string name, Action requestStop) : ProgramRun(name)
    {
        private readonly TaskCompletionSource<int> _exit = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override bool HasExited => _exit.Task.IsCompleted;

        public void Receive(HostResponse response)
        {
            AppendOutput(response.Out);
            AppendError(response.Error);
            if (response.ExitCode is { } exitCode)
            {
                _exit.SetResult(exitCode);
            }
        }

        public override Task<ProgramResult> StopAsync()
        {
            if (!HasExited)
            {
                requestStop();
            }

            return WaitForExitAsync();
        }

        public override async ValueTask DisposeAsync() => await StopAsync();

        protected override Task<int> GetExitCodeAsync() => _exit.Task;
    }
}
