using System.Net;
using System.Net.Sockets;

namespace ClusterMonitor.Client;

/// <summary>A connection to a seed, for as long as a command runs.</summary>
internal sealed class SeedLink : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Knock = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan PartPatience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(2);

    private readonly ProgramContext _context;
    private readonly IActorRef _problems;
    private readonly TaskCompletionSource<string> _refusal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _renewed;
    private readonly string _who;

    private SeedLink(ActorSystem system, SeedFailover doors, ProgramContext context, Task renewed)
    {
        _who = CurrentUser.Name(context.Environment.GetValueOrDefault);
        _problems = system.ActorOf(Props.Create(() => new ConnectionErrorTracker(ActorRefs.Nobody)));
        var listener = system.ActorOf(Props.Create(() => new LinkRefusalListener(_refusal)));
        system.EventStream.Subscribe(listener, typeof(Hosting.Links.LinkEnded));
        System = system;
        Doors = doors;
        _context = context;
        _renewed = renewed;
    }

    public ActorSystem System { get; }
    public SeedFailover Doors { get; }
    public HostPort Seed => Doors.Seed;

    /// <summary>Whether the seed has closed the link and refused this client, so that retrying is pointless.</summary>
    public bool IsRefused => _refusal.Task.IsCompleted;

    /// <summary>Every request of dashboard.proto goes here.</summary>
    public IActorRef Door => Doors.Door;

    /// <summary>Opens a connection to the seed that the settings name, or to another one if that does not answer.</summary>
    /// <exception cref="UserError">There is no certificate, or the seed's host has no address.</exception>
    public static SeedLink Open(ProgramRun run) => OpenAny(run, JoinedSeed.Address(run.Settings));

    /// <summary>The same for a seed that is named.</summary>
    public static SeedLink OpenAny(ProgramRun run, HostPort seed, CertificateFiles? by = null) =>
        Open(run, seed, by, SeedList.Read(new DataFolder(run.Settings.Text("monitor.data")).DashboardSeeds));

    /// <summary>Opens a connection to this seed and no other.</summary>
    public static SeedLink Open(ProgramRun run, HostPort seed, CertificateFiles by) => Open(run, seed, by, SeedRoster.Empty);

    /// <summary>Gives the certificate that a link to a seed needs: the dashboard's, or another one.</summary>
    /// <exception cref="UserError">It can't be read.</exception>
    public static CertificateFiles CheckCertificate(ProgramRun run, CertificateFiles? by)
    {
        var folder = new DataFolder(run.Settings.Text("monitor.data"));
        var certificate = by ?? folder.DashboardCertificate;
        foreach (var file in new[] { certificate.Certificate, certificate.Authority })
        {
            folder.CheckReadable(
                file,
                "on the seed's machine give it the seed's --data; elsewhere join with the line that Seed token create --role dashboard "
                    + "prints there");
        }

        return certificate;
    }

    /// <summary>Starts the actor system with the dashboard's certificate, or another one; nothing has been sent yet.</summary>
    private static SeedLink Open(ProgramRun run, HostPort seed, CertificateFiles? by, SeedRoster remembered)
    {
        var settings = run.Settings;
        var folder = new DataFolder(settings.Text("monitor.data"));
        var certificate = CheckCertificate(run, by);
        var config = AkkaConfig.ForDashboard(settings, certificate, LocalAddressTowards(seed));
        var actors = MonitorSystem.Start(config, log: null);

        // In the folder of a seed that one remembers which others there are, and renews the certificates.
        var joined = by is null && JoinedSeed.HasJoined(folder);
        var doors = new SeedFailover(actors, new SeedList(SeedRoster.Of([seed], remembered)), joined ? folder.DashboardSeeds : null);
        var renewed = joined ? Renew(actors, certificate, doors.All, run.Context.Time) : Task.CompletedTask;
        return new SeedLink(actors, doors, run.Context, renewed);
    }

    /// <summary>Renews a certificate from joining in time over this link, also for people who only ever ask short questions.</summary>
    /// <returns>Completes when nothing has to be renewed.</returns>
    private static Task Renew(ActorSystem actors, CertificateFiles certificate, IReadOnlyList<HostPort> seeds, TimeProvider time)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var held = LocalCertificateFile.TryRead(certificate);
        var due = held is not null && LocalCertificateFile.IsDue(held, time.GetUtcNow());
        var plan = new RenewalOptions(certificate, FileModes.GroupFile, seeds, time)
        {
            FirstLook = due ? TimeSpan.Zero : TimeSpan.FromHours(1),
        };
        Action renewed = () => done.TrySetResult();
        actors.ActorOf(Props.Create(() => new CertificateRenewal(plan, renewed)), "renewal");
        return due ? done.Task : Task.CompletedTask;
    }

    /// <summary>Updates a fleet. One that is larger than a message comes in parts.</summary>
    /// <returns>False: the changes do not follow the known state, and everything has to be requested again.</returns>
    public async Task<bool> ReadAsync(FleetState fleet, bool members = false)
    {
        do
        {
            var pull = fleet.Pull();
            pull.Members = members;
            if (!fleet.Apply(await AskAsync<FleetFrame>(pull).ConfigureAwait(false)))
            {
                return false;
            }
        }
        while (fleet.IsPartial);

        return true;
    }

    /// <summary>Asks the seed one thing. A seed that is just being started is waited for.</summary>
    /// <param name="patience">How long an answer may take; null: as long as one that needs no reading.</param>
    /// <exception cref="UserError">No answer, or a refusal.</exception>
    public async Task<T> AskAsync<T>(object request, TimeSpan? patience = null)
        where T : class
    {
        var wait = patience ?? Patience;
        var seed = Seed;
        object answer;
        try
        {
            answer = await KnockAsync().ConfigureAwait(false) ?? await SendAsync(request, wait).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            var problem = await _problems.Ask<LinkProblem>(GetConnectionError.Instance, Patience).ConfigureAwait(false);
            var why = problem.Text.Length > 0 ? $": {problem.Text}" : "";
            throw new UserError(
                $"no answer from seed {seed} in {wait.TotalSeconds:0} s{why}; is it running there? Start it with Seed, or name its address "
                    + "with --seed HOST:PORT");
        }

        return answer switch
        {
            T expected => expected,
            QueryRefused refused => throw Refusal(refused),
            _ => throw new UserError(
                $"seed {Seed} answered with {answer.GetType().Name}; are the seed and this program of the same version?"),
        };
    }

    /// <summary>A history of any length, part by part. When the caller stops, the seed stops reading.</summary>
    /// <exception cref="UserError">No answer, or a refusal.</exception>
    public async IAsyncEnumerable<HistoryAnswer> StreamAsync(HistoryQuery query)
    {
        var part = await AskAsync<HistoryPart>(new HistoryOpen { Query = query }, PartPatience).ConfigureAwait(false);
        try
        {
            while (part.Answer is { } answer)
            {
                yield return answer;
                if (part.Last)
                {
                    break;
                }

                part = await AskAsync<HistoryPart>(new HistoryNext { Stream = part.Stream }, PartPatience).ConfigureAwait(false);
            }
        }
        finally
        {
            if (!part.Last)
            {
                // From somebody of this system: streams belong to who asked for them.
                Door.Tell(new HistoryStop { Stream = part.Stream }, _problems);
            }
        }
    }

    /// <exception cref="UserError">The seed has closed the link and refused this client.</exception>
    private async Task<object> SendAsync(object request, TimeSpan timeout)
    {
        var response = Door.Ask<object>(request, timeout);
        return await Task.WhenAny(response, _refusal.Task).ConfigureAwait(false) == response
            ? await response.ConfigureAwait(false)
            : throw new UserError($"seed {Seed} closed the connection: {await _refusal.Task.ConfigureAwait(false)}");
    }

    /// <summary>Says hello until a seed answers: the request itself may only be sent once, and is lost while nobody listens.</summary>
    /// <returns>A refusal; null when the door is open.</returns>
    /// <exception cref="AskTimeoutException">Nobody answered in time.</exception>
    private async Task<object?> KnockAsync()
    {
        var began = _context.Time.GetTimestamp();
        var first = Seed;
        while (true)
        {
            try
            {
                var answer = await SendAsync(new DashboardHello { Who = _who, Version = ProgramContext.Version }, Knock)
                    .ConfigureAwait(false);
                if (answer is DashboardWelcome welcome)
                {
                    Doors.Met(welcome);
                }

                if (Seed != first)
                {
                    _context.Complain($"seed {first} does not answer, {Seed} does");
                }

                return answer is QueryRefused ? answer : null;
            }
            catch (AskTimeoutException) when (_context.Time.GetElapsedTime(began) < Patience)
            {
                // Nobody yet, or too slow; the next one finds the link that this one began. The first one is given some time.
                if (_context.Time.GetElapsedTime(began) > Patience / 3)
                {
                    Doors.Next();
                }
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAny(_renewed, Task.Delay(Farewell, _context.Time, CancellationToken.None)).ConfigureAwait(false);
        var ended = ProgramShutdown.Get(System).RunAsync(CoordinatedShutdown.ClrExitReason.Instance);
        await Task.WhenAny(ended, Task.Delay(Farewell, _context.Time, CancellationToken.None)).ConfigureAwait(false);
    }

    /// <summary>A fault of the question exits with 2, any other with 1.</summary>
    private static UserError Refusal(QueryRefused refused)
    {
        if (refused.Reason == QueryRefusal.Ambiguous)
        {
            var choices = refused.Choices.Select(c => string.Join(
                ' ', c.Attributes.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => $"--attr {a.Key}={a.Value}")));
            return new UsageError($"{refused.Text.TrimEnd('.')}; choose one: {string.Join(" | ", choices.Order(StringComparer.Ordinal))}");
        }

        return refused.Reason is QueryRefusal.BadRange or QueryRefusal.TooLarge
            ? new UsageError(refused.Text)
            : new UserError(refused.Text);
    }

    /// <summary>Which of this machine's addresses talks to the seed: routing decides, nothing is sent.</summary>
    private static string LocalAddressTowards(HostPort seed)
    {
        try
        {
            using var probe = new Socket(SocketType.Dgram, ProtocolType.Udp);
            probe.Connect(seed.Host, seed.Port);
            var address = ((IPEndPoint)probe.LocalEndPoint!).Address;
            return (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
        }
        catch (SocketException e)
        {
            throw new UserError($"seed {seed} can't be reached: {e.Message.ToLowerInvariant()}; name its address with --seed HOST:PORT", e);
        }
    }
}
