using System.Collections;
using ClusterMonitor.Tui.Views;
using Google.Protobuf;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class ExtremeValueTests
{
    private static readonly Theme Theme = new(ColorDepth.TrueColor, GlyphTier.Full);
    private static readonly string[] Units = ["", "1", "By", "By/s", "s", "Cel"];

    private readonly Random _random = new(1);
    private double _value;

    public static TheoryData<string> ViewNames => [.. ViewCatalog.Names];

    [Slow]
    [Theory]
    [MemberData(nameof(GoldenTests.SceneNames), MemberType = typeof(GoldenTests))]
    public void Every_scene_draws_extreme_values(string scene) => AssertDraws(GoldenTests.CreateState(scene, Theme));

    [Slow]
    [Theory]
    [MemberData(nameof(ViewNames))]
    public void Every_view_draws_extreme_values(string name)
    {
        var state = SampleFleet.CreateState(Theme);
        Navigator.Open(state, state.Views.Single(view => view.Name == name));
        AssertDraws(state);
    }

    private void AssertDraws(AppState state)
    {
        var screen = new Screen(160, 45);
        foreach (var (i, value) in ExtremeValues.All.Index())
        {
            _value = value;
            state.Apply(ReplaceNumbers(SampleFleet.CreateFrame(nodes: 12, version: 10 + i)));
            state.Alerts.Apply(ReplaceNumbers(SampleAlerts.CreateFrame(version: 10 + i)));
            state.Nodes.Refresh(state.Fleet);
            foreach (var request in state.View.GetRequests(state).ToList())
            {
                if (CreateResponse(request.Request, state) is { } response)
                {
                    request.OnResponse(ReplaceNumbers(response));
                }
            }

            DashboardRenderer.Draw(screen, state);
            Assert.DoesNotContain("internal error", screen.Dump(), StringComparison.Ordinal);
        }
    }

    private IMessage? CreateResponse(object request, AppState state) => request switch
    {
        NodeQuery => SampleFleet.CreateDetail(2),
        HistoryQuery query => new HistoryResponse
        {
            FromMs = query.FromMs,
            ToMs = query.ToMs,
            StepMs = query.StepMs,
            Series = { SampleFleet.CreateSeries(0, state.Node.Range) },
        },
        BoardQuery => SetUnits(state.View.Name == "explorer" ? SampleBoard.CreateExplorerFrame() : SampleBoard.CreateFrame()),
        TopQuery => new TopResponse { Unit = PickUnit(), Entries = { new TopEntry { NodeId = "id-0" }, new TopEntry { NodeId = "id-1" } } },
        ChangesQuery => SampleChanges.Create(),
        _ => null,
    };

    private string PickUnit() => Units[_random.Next(Units.Length)];

    private BoardFrame SetUnits(BoardFrame frame)
    {
        foreach (var panel in frame.Panels)
        {
            panel.Unit = PickUnit();
        }

        return frame;
    }

    /// <summary>Replaces most floating-point fields, so that extreme and ordinary values appear together.</summary>
    private T ReplaceNumbers<T>(T message)
        where T : IMessage
    {
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
        {
            var current = field.Accessor.GetValue(message);
            if (current is IList list)
            {
                for (var i = 0; i < list.Count; i++)
                {
                    list[i] = Replace(list[i]!);
                }
            }
            else if (current is double or float or IMessage)
            {
                field.Accessor.SetValue(message, Replace(current));
            }
        }

        return message;
    }

    private object Replace(object current) => current switch
    {
        IMessage message => ReplaceNumbers(message),
        double when _random.Next(4) > 0 => _value,
        float when _random.Next(4) > 0 => (float)_value,
        _ => current,
    };
}
