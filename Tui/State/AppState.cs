using Google.Protobuf;

namespace ClusterMonitor.Tui;

internal enum ConnectionStatus
{
    Connecting,
    Live,
    Lost,
}

/// <param name="Question">Null: the dashboard ends at once. Otherwise it is asked first, answered with y or n.</param>
internal sealed record QuitDecision(string? Question);

/// <summary>All that the dashboard knows. Only the thread that draws changes it.</summary>
internal sealed class AppState
{
    private const int MaxWaitMs = 1000;

    /// <summary>Above this many nodes, the seed sends only some of them each second.</summary>
    private const int FewNodes = 1000;

    /// <summary>A test message may take its time on the way out.</summary>
    private static readonly TimeSpan OrderPatience = TimeSpan.FromSeconds(40);

    /// <summary>Samples that arrive together from many nodes are drawn together; none waits longer than this.</summary>
    private static readonly TimeSpan Coalesce = TimeSpan.FromMilliseconds(40);

    private static readonly TimeSpan LeftAloneAfter = TimeSpan.FromSeconds(20);

    private Prompt? _typed;
    private long _usedAt;

    public AppState(Clock clock, string seedAddress, Theme theme, PageSet pages, Func<QuitDecision>? askBeforeQuit = null)
    {
        Clock = clock;
        SeedAddress = seedAddress;
        Theme = theme;
        AskBeforeQuit = askBeforeQuit;
        Past = new TimeTravel(clock);
        Nodes = new NodeList
        {
            AlertOf = id => Past.Active ? Severity.Unspecified : Alerts.MarkOf(id),
            AlertsVersion = () => Past.Active ? -1 : Alerts.Version,
        };
        Node = new NodePage(ChartDefinition.For(theme), clock);
        Views = pages.Views;
        Line = new CommandLine(pages.Commands);
        View = Views[0];
        Used();
    }

    public Clock Clock { get; }

    public string SeedAddress { get; }

    /// <summary>user@host, for requests to the seed.</summary>
    public string Who { get; init; } = "";

    public bool MayOperate { get; init; } = true;
    public Func<QuitDecision>? AskBeforeQuit { get; }
    public Theme Theme { get; private set; }
    public ThemeCatalog Themes { get; init; } = ThemeCatalog.Default;

    /// <summary>Which theme the person has chosen; empty: none, so that the settings count.</summary>
    public string ThemeName { get; private set; } = "";

    public IReadOnlyList<IView> Views { get; }

    public IView View { get; set; }

    /// <summary>Where <c>?</c> came from.</summary>
    public IView? Before { get; set; }

    public CommandLine Line { get; }
    public Form? Form { get; set; }
    public Prompt? Prompt => Line.Prompt ?? (_typed is { Active: true } ? _typed : null);
    public MetricNameCache Metrics { get; } = new();
    public FleetState Live { get; } = new();
    public TimeTravel Past { get; }

    /// <summary>The displayed fleet: the live one, or that of the past.</summary>
    public FleetState Fleet => Past.Fleet ?? Live;

    public NodeList Nodes { get; }
    public NodePage Node { get; }
    public TopPage Top { get; } = new();
    public EventLog Events { get; } = new();
    public AlertListState Alerts { get; } = new();
    public AlertCurve AlertCurve { get; } = new();

    /// <summary>A message in the last line, such as the seed's answer to an order, and whether it reports success.</summary>
    public (string Text, bool Done) Notice { get; set; } = ("", true);

    /// <summary>Orders to the seed that have not been sent yet.</summary>
    public Queue<SeedRequest> Requests { get; } = new();

    public ConnectionStatus Connection { get; set; } = ConnectionStatus.Connecting;

    public string ConnectionProblem { get; set; } = "";

    /// <summary>This machine's clock at the last frame.</summary>
    public DateTimeOffset LastFrameAt { get; set; }

    public bool Quit { get; set; }

    public bool SuspendRequested { get; set; }

    /// <summary>To be put into the clipboard of the person's terminal; null: nothing.</summary>
    public string? ToCopy { get; set; }

    public bool RedrawRequested { get; set; }

    /// <summary>The numbers on the screen are not of now.</summary>
    public bool Stale => Lost && Past.Fleet is null;

    /// <summary>The seed has stopped answering.</summary>
    public bool Lost => Connection != ConnectionStatus.Live && Live.IsKnown;

    public long Handled { get; set; }

    /// <summary>
    /// The newest frame of the fleet is not on the terminal yet. Until it is, no other is asked for: a slow terminal gets fewer, larger
    /// frames.
    /// </summary>
    public bool FrameOwed { get; set; }

    /// <summary>The person has pressed a key or used the mouse.</summary>
    public void Used() => _usedAt = Clock.Time.GetTimestamp();

    public void Disconnected(string why)
    {
        Connection = Live.IsKnown ? ConnectionStatus.Lost : ConnectionStatus.Connecting;
        ConnectionProblem = why;
    }

    /// <summary>A question was answered, refused (<see cref="QueryRefused"/>), or not answered at all (<see cref="RequestFailed"/>).</summary>
    public void Take(SeedRequest question, object answer)
    {
        Handled++;
        question.Answered(answer);
        OpenSelected();
    }

    /// <summary>
    /// The current questions to the seed: the fleet, alerts, the displayed instant, and those of the view.
    /// </summary>
    public IEnumerable<SeedRequest> Questions()
    {
        yield return new SeedRequest("fleet", Live.Pull(MaxWaitMs, Live.Count > FewNodes ? Sight() : null), answer =>
        {
            if (answer is FleetFrame frame)
            {
                Take(frame);
            }
        })
        { Vital = true, Held = FrameOwed, Every = Coalesce };
        yield return Alerts.Question();
        if (Past.Question(Take) is { } past)
        {
            yield return past;
        }

        if (Line.Prompt is not null && Metrics.Question(Live) is { } metrics)
        {
            yield return metrics;
        }

        foreach (var question in Form?.Questions(this) ?? [])
        {
            yield return question;
        }

        foreach (var question in View.Questions(this))
        {
            yield return question;
        }
    }

    /// <summary>Takes a frame. False: it does not follow the last one, and everything has to be requested again.</summary>
    public bool Take(FleetFrame frame)
    {
        FrameOwed = true;
        if (!Live.Apply(frame))
        {
            return false;
        }

        if (Live.IsPartial)
        {
            return true;
        }

        Clock.SeedSaid(frame.TimeMs);
        LastFrameAt = Clock.Now;
        Connection = ConnectionStatus.Live;
        ConnectionProblem = "";
        Nodes.Refresh(Fleet);
        if (!Past.Active && Live.Find(Node.Id) is { HasNumbers: true } open)
        {
            Node.Append(open.Vitals);
        }

        OpenSelected();
        return true;
    }

    public void Take(FleetAt answer)
    {
        Past.Take(answer);
        Nodes.Refresh(Fleet);
        OpenSelected();
    }

    public void OpenSelected()
    {
        if (View.SelectsNodes && Nodes.Selected is { } selected)
        {
            Node.Open(selected.Id);
        }
    }

    /// <summary>Asks the seed to do something; its answer becomes the <see cref="Notice"/>.</summary>
    public void Ask(IMessage order) => Ask(order, (text, isDone) => Notice = (text, isDone));

    public void Ask(IMessage order, Action<string, bool> answered) => Requests.Enqueue(new SeedRequest("order", Signed(order), answer =>
    {
        var (text, isDone) = answer switch
        {
            OperatorDone done => (done.Text, true),
            QueryRefused refused => (refused.Text, false),
            _ => ("the seed did not answer; it may or may not have done it", false),
        };
        answered(text, isDone);
    })
    { Patience = OrderPatience });

    public bool UseTheme(string name)
    {
        if (Themes.Find(name) is not { } colours)
        {
            return false;
        }

        Theme = new Theme(Theme.Depth, Theme.Tier, colours);
        ThemeName = name;
        Node.Charts = ChartDefinition.For(Theme);
        return true;
    }

    public Preferences Preferences() => new()
    {
        Theme = ThemeName,
        Sort = Nodes.SortColumn.Word,
        Descending = Nodes.Descending,
        Filter = Nodes.FilterText,
        Zoom = Node.Range.Name,
        Columns = string.Join('\n', Nodes.Columns.Select(c => c.Word)),
    };

    /// <summary>Restores the choices of last time. Columns and pages that no longer exist are ignored.</summary>
    public void Recall(Preferences preferences)
    {
        UseTheme(preferences.Theme);
        if (preferences.Columns.Length > 0)
        {
            Nodes.Columns = [.. preferences.Columns.Split('\n').Select(word => NodeColumn.Parse(word, out _)).OfType<NodeColumn>()];
        }

        Nodes.SortBy(Nodes.Sortable.FirstOrDefault(c => c.Word == preferences.Sort) ?? NodeColumn.Name, preferences.Descending);
        Nodes.FilterText = preferences.Filter;
        Node.ZoomTo(ChartRange.All.Index().FirstOrDefault(r => r.Item.Name == preferences.Zoom, (ChartRange.Initial, default)).Index);
    }

    public void Travel(long byMs) => TravelTo((Past.AtMs ?? Clock.SeedNowMs) + byMs);

    /// <summary>Looks at an instant; after now it is now.</summary>
    public void TravelTo(long ms)
    {
        if (!Live.IsKnown)
        {
            return;
        }

        Past.Go(ms);
        if (!Past.Active)
        {
            TravelBack();
        }
    }

    public void TravelBack()
    {
        Past.Back();
        Nodes.Refresh(Fleet);
        Node.ForgetPast();
    }

    public void FilterNodes(string text)
    {
        Nodes.FilterText = text;
        Nodes.Refresh(Fleet);
    }

    /// <summary>Puts what is typed from now on into this line, until Enter or Esc.</summary>
    public void Type(Prompt line, string text = "")
    {
        _typed = line;
        line.Begin(text);
    }

    public void Show(IView view)
    {
        View = view;
        if (Node.Id is null && Nodes.Selected is { } selected)
        {
            Node.Open(selected.Id);
        }
    }

    public void ShowView<T>()
        where T : IView => Show(Views.OfType<T>().First());

    public void OpenNode(string id)
    {
        Node.Open(id);
        Show(Named("node"));
    }

    public void OpenService(string name)
    {
        var checks = Named("checks");
        checks.Ask(this, name);
        Show(checks);
    }

    private IView Named(string name) => Views.First(v => v.Name == name);

    /// <summary>Adds the viewer's name to an order.</summary>
    private IMessage Signed(IMessage order)
    {
        order.Descriptor.FindFieldByName("who")?.Accessor.SetValue(order, Who);
        return order;
    }

    private FleetSight Sight()
    {
        var sight = Nodes.Sight(Node.Id);
        sight.LeftAlone = !View.ShowsAllNodes && Nodes.FilterText.Length == 0 && Clock.Time.GetElapsedTime(_usedAt) > LeftAloneAfter;
        return sight;
    }
}
