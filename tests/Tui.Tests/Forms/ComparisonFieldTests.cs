using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Tests.Forms;

public sealed class ComparisonFieldTests
{
    [Fact]
    public void Commas_inside_a_JSON_value_do_not_separate_comparisons()
    {
        string[] comparisons = ["a = ok", """b = [1, {"c": [2, 3], "d": "x, y"}]""", "len(e[0]) > 0", "f != []"];
        var field = new ReceiverFieldInfo { Type = "comparisons" };
        var parsed = FieldText.Parse(field, string.Join(", ", comparisons)).Value;
        var reparsed = FieldText.Parse(field, FieldText.Format(field, parsed)).Value;
        Assert.Equal(comparisons, Assert.IsType<HoconArray>(reparsed).Items.Select(item => ((HoconScalar)item).Text));
    }
}
