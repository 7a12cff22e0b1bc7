namespace ClusterMonitor.Tui;

/// <summary>
/// Asks the seed the questions on the list, again and again while they are on it. When a seed does not answer, it is greeted
/// again for ever, or another one is.
/// </summary>
internal sealed class SeedPoller : ReceiveActor, IWithTimers
{
    /// <summary>Number of answers that may wait to be handled: a terminal can be blocked for days.</summary>
    public const int MostAhead = 100;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan GreetAgain = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(2);
    private const int GentleShare = 10;

    /// <summary>The fleet's next frame comes within this time. A question that pauses as long is asked with it, without a timer.</summary>
    private static readonly TimeSpan FrameEvery = TimeSpan.FromSeconds(1);

    /// <summary>Frames are not exactly a second apart: a question is asked a little early rather than a second late.</summary>
    private static readonly TimeSpan Early = TimeSpan.FromMilliseconds(200);

    private readonly ICanTell _door;
    private readonly SeedPollerOptions _settings;
    private readonly Action<Action<AppState>> _post;
    private readonly HashSet<string> _busyLanes = new(StringComparer.Ordinal);
    private Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private ulong _incarnation;
    private bool _greeted;
    private bool _live;
    private long _posted;
    private long _handled;
    private string _linkProblem = "";

    /// <param name="door">The seed's door for dashboards: a local reference or a remote selection.</param>
    /// <param name="post">Has what came done to the state, by the thread that draws; must not block.</param>
    public SeedPoller(ICanTell door, SeedPollerOptions settings, Action<Action<AppState>> post)
    {
        _door = door;
        _settings = settings;
        _post = post;
        Receive<ActiveRequests>(OnWanted);
        Receive<SeedRequest>(once => Ask(once, null));
        Receive<Came>(OnCame);
        Receive<Action>(due => due()); // from a timer
        Receive<Greeted>(OnGreeted);
        Receive<LinkProblem>(problem => _linkProblem = problem.Text);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Greet();

    private TimeSpan Now => _settings.Time.GetElapsedTime(0);

    private void Greet() =>
        Ask(new DashboardHello { Who = _settings.Who, Version = _settings.Version }, Patience, static answer => new Greeted(answer));

    private void OnGreeted(Greeted greeted)
    {
        if (greeted.Answer is not DashboardWelcome welcome)
        {
            Lost(greeted.Answer);
            return;
        }

        _greeted = true;
        _linkProblem = "";
        _settings.Doors?.Met(welcome);
        MakeDue(vital: true);
        AskDue();
    }

    private void OnWanted(ActiveRequests wanted)
    {
        _handled = wanted.Handled;
        var before = _entries;
        _entries = new Dictionary<string, Entry>(wanted.Questions.Count, StringComparer.Ordinal);
        foreach (var question in wanted.Questions)
        {
            var entry = before.Remove(question.Key, out var known) ? known : new Entry();
            entry.Question = question;
            _entries.Add(question.Key, entry);
        }

        AskDue();
    }

    private void AskDue()
    {
        foreach (var entry in _entries.Values)
        {
            var question = entry.Question;
            var reached = question.Vital ? _greeted : _live;
            if (reached && entry.DueAt <= Now && !question.Held && entry.FreshFrom <= _handled && _posted - _handled <= MostAhead
                && (question.Lane.Length == 0 || _busyLanes.Add(question.Lane)))
            {
                entry.DueAt = null;
                Ask(question, entry);
            }
        }
    }

    private void Ask(SeedRequest question, Entry? entry)
    {
        var sent = Now;
        Ask(question.Request, question.Patience, answer => new Came(question, entry, sent, answer));
    }

    private void Ask(object request, TimeSpan patience, Func<object, object> came) =>
        _door.Tell(request, Context.ActorOf(Props.Create(typeof(Listener), patience, came)));

    private void OnCame(Came came)
    {
        var (question, entry, sent, answer) = came;
        _busyLanes.Remove(question.Lane);
        _posted++;
        _post(state => state.Take(question, answer));
        if (entry is not null && _entries.GetValueOrDefault(question.Key) == entry)
        {
            // The next answer has to include changes up to that time.
            entry.FreshFrom = _posted;
            if (question.Every is { } pause)
            {
                pause = answer is RequestFailed or QueryRefused && pause < AfterFailure ? AfterFailure : pause;
                var took = (Now - sent) * GentleShare;
                pause = question.Gentle && took > pause ? took : pause;
                entry.DueAt = Now + pause - (pause < FrameEvery ? TimeSpan.Zero : Early);
                if (pause < FrameEvery)
                {
                    Timers.StartSingleTimer(question.Key, (Action)AskDue, pause);
                }
            }
        }

        if (question.Vital)
        {
            OnVital(answer);
        }

        AskDue();
    }

    private void OnVital(object answer)
    {
        if (answer is not FleetFrame frame)
        {
            Lost(answer);
        }
        else if (!_live || frame.SeedIncarnation != _incarnation)
        {
            // Questions that the seed left unanswered are asked again.
            _live = true;
            _incarnation = frame.SeedIncarnation;
            MakeDue(vital: false);
        }
    }

    private void MakeDue(bool vital)
    {
        foreach (var entry in _entries.Values.Where(e => e.Question.Vital == vital))
        {
            entry.DueAt = TimeSpan.Zero;
        }
    }

    private void Lost(object answer)
    {
        _greeted = false;
        _live = false;
        var why = answer is QueryRefused refused ? refused.Text : ((RequestFailed)answer).Why;
        why = answer is RequestFailed && _linkProblem.Length > 0 ? _linkProblem : why;
        _post(state => state.Disconnected(why));
        _settings.Doors?.Next();
        Timers.StartSingleTimer(nameof(Greet), (Action)Greet, GreetAgain);
    }

    private sealed class Entry
    {
        public SeedRequest Question { get; set; } = null!;

        /// <summary>Null: it has been asked, and is not asked again before its answer.</summary>
        public TimeSpan? DueAt { get; set; } = TimeSpan.Zero;

        /// <summary>How many answers must have been handled before it is asked again.</summary>
        public long FreshFrom { get; set; }
    }

    /// <summary>Waits for the answer to one request. Akka's own <c>Ask</c> wakes three other threads for each.</summary>
    private sealed class Listener : ReceiveActor
    {
        public Listener(TimeSpan patience, Func<object, object> came)
        {
            SetReceiveTimeout(patience);
            Receive<ReceiveTimeout>(_ => End(new RequestFailed($"no answer in {patience.TotalSeconds:0} s")));
            Receive<Status.Failure>(failure => End(new RequestFailed(failure.Cause.Message)));
            ReceiveAny(End);

            void End(object answer)
            {
                Context.Parent.Tell(came(answer));
                Context.Stop(Self);
            }
        }
    }

    private sealed record Came(SeedRequest Question, Entry? Entry, TimeSpan Sent, object Answer);

    private sealed record Greeted(object Answer);
}

/// <param name="Who">user@host, so that the seed can name its viewers.</param>
internal sealed record SeedPollerOptions(string Who, string Version, TimeProvider Time)
{
    /// <summary>Other seeds to go on to when one does not answer; null: the door is the only one.</summary>
    public SeedFailover? Doors { get; init; }
}
