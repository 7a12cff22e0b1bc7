namespace ClusterMonitor.Tui;

internal readonly record struct TopSelection(MetricChoice Metric, ChartRange Range, TopBy By, bool Lowest, long? AtMs)
{
    /// <summary>More than anybody scrolls through.</summary>
    private const int Count = 200;

    public TopQuery Query(long nowMs)
    {
        var end = AtMs ?? nowMs;
        return new TopQuery
        {
            Selector = Metric.Selector(),
            FromMs = end - (long)Range.Span.TotalMilliseconds,
            ToMs = end + 1,
            Count = Count,
            By = By,
            Lowest = Lowest,
        };
    }
}

internal sealed class TopPage
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private int _range = 2;
    private int _by;

    public MetricChoice Metric { get; set; } = MetricChoice.Of(SummaryColumn.All[0]);
    public ChartRange Range => ChartRange.All[_range];
    public TopBy By => TopAggregations.All[_by];
    public bool Lowest { get; private set; }
    public TopAnswer? Answer { get; private set; }
    public TopSelection AnswerTo { get; private set; }
    public string Refusal { get; private set; } = "";
    public RowList<TopEntry> Entries { get; } = new(static (a, b) => a.NodeId == b.NodeId && a.Attributes.Equals(b.Attributes))
    {
        StaysFirst = true,
    };

    public TopSelection Wish(long? atMs) => new(Metric, Range, By, Lowest, atMs);

    /// <summary>Asks for the ranking. A new wish does not wait for the answer to the one before: the seed drops that.</summary>
    public SeedRequest Question(long? atMs, long nowMs)
    {
        var wish = Wish(atMs);
        return new SeedRequest(
            $"top {wish.Metric.Text} {wish.Range.Name} {TopAggregations.Name(wish.By)} {wish.Lowest} {atMs}",
            wish.Query(nowMs),
            answer =>
            {
                if (answer is TopAnswer top)
                {
                    Take(wish, top);
                }
                else if (wish == Wish(atMs))
                {
                    Refuse(answer is QueryRefused refused ? refused.Text : "the seed did not answer: a shorter time is read faster");
                }
            })
        { Every = atMs is null ? Every : null, Patience = Patience, Gentle = true };
    }

    public void StepMetric(int by)
    {
        var at = Metric.Column is { } column ? SummaryColumn.All.ToList().IndexOf(column) : by > 0 ? -1 : 0;
        Metric = MetricChoice.Of(SummaryColumn.All[(at + by + SummaryColumn.All.Count) % SummaryColumn.All.Count]);
    }

    public void StepBy() => _by = (_by + 1) % TopAggregations.All.Length;

    public void Zoom(int by) => ZoomTo(_range + by);

    public void ZoomTo(int index) => _range = Math.Clamp(index, 0, ChartRange.All.Count - 1);

    public void Reverse() => Lowest = !Lowest;

    public void Take(TopSelection wish, TopAnswer answer)
    {
        if (wish with { AtMs = null } != AnswerTo with { AtMs = null })
        {
            Entries.Select(0);
        }

        AnswerTo = wish;
        Answer = answer;
        Refusal = "";
        Entries.Show(answer.Entries);
    }

    public void Refuse(string why) => Refusal = why;
}
