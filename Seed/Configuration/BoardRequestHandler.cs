using System.Collections.Concurrent;
using ClusterMonitor.Seed.Api.Boards;
using ClusterMonitor.Seed.Api.Boards.Explorer;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>Finds boards in the configuration store and evaluates them on the seed that received the request.</summary>
internal sealed class BoardRequestHandler
{
    private const int MaxParsedBoards = 64;
    private const int MaxWarnings = 5;

    private static readonly TimeSpan MetricsTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan EventsTimeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, Board> _parsed = new(StringComparer.Ordinal);
    private readonly ConfigService _service;
    private readonly TimeProvider _time;
    private readonly BoardEvaluator _evaluator;
    private readonly BoardRangeFitter _rangeFitter;
    private readonly ApplicationBoardService _applications;
    private readonly MetricExplorer _explorer;

    public BoardRequestHandler(ConfigService service, LateSampleSignal lateSamples, ICanTell router, TimeProvider time, FailureLog log)
    {
        _service = service;
        _time = time;
        QuerySender = new BoardQuerySender(router);
        _evaluator = new BoardEvaluator(QuerySender.SendAsync, lateSamples, time, log)
        {
            FindRenamedNode = name => AssignedNames.From(service.Snapshot).FindRenamed(name),
        };
        _rangeFitter = new BoardRangeFitter(query => router.Ask<object>(query, EventsTimeout));
        _applications = new ApplicationBoardService(QuerySender.SendAsync, time);
        _explorer = new MetricExplorer(_evaluator, QuerySender.SendAsync, time);
    }

    public BoardQuerySender QuerySender { get; }

    public async Task<IMessage> HandleAsync(BoardQuery query)
    {
        if (query.Explorer is not null)
        {
            return await _explorer.EvaluateAsync(query).ConfigureAwait(false);
        }

        if (query.Name.Length == 0)
        {
            return await ListAsync(query.Scope).ConfigureAwait(false);
        }

        var isEndpoint = query.Name == EndpointBoard.Name;
        var item = isEndpoint
            ? new ConfigItem { Name = query.Name, Source = ConfigItemSource.Default }
            : _service.Get(BoardFormat.Kind, query.Name);
        var board = isEndpoint ? await _applications.CreateEndpointBoardAsync(query).ConfigureAwait(false)
            : item.Source == ConfigItemSource.Default ? await AdaptAsync(Read(item), query).ConfigureAwait(false)
            : Read(item);
        var frame = await EvaluateAsync(board, query).ConfigureAwait(false);
        frame.Board = Describe(item, board);
        return frame;
    }

    /// <summary>Stores a board, and warns about the mistakes that its previous version did not have.</summary>
    public async Task<IMessage> PutAsync(PutConfig request, Caller caller)
    {
        var previous = _service.Find(BoardFormat.Kind, request.Name);
        var result = _service.Put(request, caller);
        HashSet<string>? reported = null;
        try
        {
            reported = await ListMetricsAsync(scope: null).WaitAsync(MetricsTimeout, _time).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TimeoutException or UserError)
        {
            result.Warnings.Add($"cannot verify that nodes report the metrics of the board: {e.Message}");
        }

        result.Warnings.Add(FindWarnings(result.Item).Except(FindWarnings(previous)).Take(MaxWarnings));
        return result;

        List<string> FindWarnings(ConfigItem? item)
        {
            try
            {
                return item is null ? [] : [.. BoardWarnings.Find(item.Name, HoconReader.Read(item.Body, item.Name), reported)];
            }
            catch (HoconException)
            {
                // The previous version can be invalid, for example after a downgrade.
                return [];
            }
        }
    }

    /// <summary>Returns the names of the metrics that nodes have reported recently.</summary>
    /// <exception cref="UserError">The names cannot be read.</exception>
    private async Task<HashSet<string>> ListMetricsAsync(ResolvedScope? scope) =>
    [
        .. await _evaluator
            .ListValuesAsync(LabelSet.NameLabel, "", _time.GetUtcNow().AddHours(-12).ToUnixTimeMilliseconds(), scope)
            .ConfigureAwait(false),
    ];

    private static BoardInfo Describe(ConfigItem item, Board board) => new()
    {
        Name = item.Name,
        Title = board.Title,
        IsBuiltIn = item.Source == ConfigItemSource.Default,
        PanelCount = board.Panels.Count(panel => panel.Type != BoardFormat.Heading),
        Revision = item.Revision,
    };

    private async Task<BoardFrame> EvaluateAsync(Board board, BoardQuery query)
    {
        // The web UI rounds the end of a live range up.
        var toMs = Math.Min(query.ToMs, _time.GetUtcNow().ToUnixTimeMilliseconds());
        var rangeMs = await _rangeFitter.FitAsync(query.FromMs, toMs).ConfigureAwait(false);
        if (toMs - rangeMs == query.FromMs)
        {
            return await _evaluator.EvaluateAsync(board, query, adaptsToFleet: true).ConfigureAwait(false);
        }

        var fitted = new BoardQuery(query) { FromMs = toMs - rangeMs, ToMs = toMs };
        var frame = await _evaluator.EvaluateAsync(board, fitted, adaptsToFleet: true).ConfigureAwait(false);
        frame.ShortenedRangeMs = rangeMs;
        var note = $"showing only the last {Durations.Format(rangeMs)}, because there is no earlier data";
        foreach (var panel in frame.Panels.Where(panel => panel is { Type: BoardFormat.Line, Data.Series.Count: > 0 }))
        {
            // The evaluator shares its results between viewers.
            panel.Data = new PanelData(panel.Data) { Warnings = { note } };
        }

        return frame;
    }

    /// <summary>A variable with a single value defaults to its first option, which is known only after an evaluation.</summary>
    private async Task<Board> AdaptAsync(Board board, BoardQuery query)
    {
        if (query.Variables.Count == 0 && board.Variables.Any(variable => !variable.IsMultiple))
        {
            var frame = await _evaluator.EvaluateAsync(board with { Panels = [] }, query).ConfigureAwait(false);
            query = new BoardQuery(query) { Variables = { frame.Variables } };
        }

        return await _applications.AdaptAsync(board, query).ConfigureAwait(false);
    }

    private async Task<BoardFrame> ListAsync(ResolvedScope? scope)
    {
        var metrics = await ListMetricsAsync(scope).ConfigureAwait(false);
        var frame = new BoardFrame();
        foreach (var item in _service.List(BoardFormat.Kind, disabledOnly: false).Items.OrderBy(i => i.Source == ConfigItemSource.Default))
        {
            try
            {
                var board = Read(item);
                if (board.Requires.Length == 0 || metrics.Contains(board.Requires))
                {
                    frame.Boards.Add(Describe(item, board));
                }
            }
            catch (HoconException e)
            {
                frame.Boards.Add(new BoardInfo { Name = item.Name, Title = item.Name, Problem = e.Problem, Revision = item.Revision });
            }
        }

        return frame;
    }

    /// <summary>Reuses parsed boards, because the identity of a panel is part of the key of its cached results.</summary>
    private Board Read(ConfigItem item)
    {
        if (_parsed.Count > MaxParsedBoards)
        {
            _parsed.Clear();
        }

        return _parsed.GetOrAdd($"{item.Name} {item.Revision}", _ => Board.Read(item.Name, HoconReader.Read(item.Body, item.Name)));
    }
}
